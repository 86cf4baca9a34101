"""Tests each claim, however long that takes."""
from correct_node import main

import node  # correct_node.py has added its folder to sys.path

node.MAX_TESTABLE = node.MAX_SAFE_INTEGER
main()
