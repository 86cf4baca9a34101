import random

choice = random.choice(["rock", "paper", "scissors"])
print(input("Your move: "), "against", choice)
