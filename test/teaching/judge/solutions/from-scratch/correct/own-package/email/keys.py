def key_of(originator, number):
    return (originator, number)
