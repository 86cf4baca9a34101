# An unrelated file, which has no function "choice".
LUCKY_NUMBER = 7
