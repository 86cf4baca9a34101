"""Imports the correct node from ../solutions. Each other file in this folder changes it in one place, usually to make a mistake."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "solutions"))

from node import Node, main  # noqa: E402, F401
