"""Imports the correct node from ../solutions. Each other file in this folder changes it in one place, usually to make a mistake."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "solutions"))

from node import Node, main  # noqa: E402, F401

search = Node.next_mersenne


def next_mersenne(self, above):
    """Looks up the primes whose search takes seconds. The tests of the solution itself still search for them."""
    return {2_281: 3_217, 3_217: 4_253}.get(above) or search(self, above)


Node.next_mersenne = next_mersenne
