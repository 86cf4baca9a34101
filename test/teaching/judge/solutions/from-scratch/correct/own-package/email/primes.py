def is_newer(exponent, largest):
    return exponent > largest
