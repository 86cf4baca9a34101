"""Assumes that every line is JSON."""
import json

from correct_node import Node, main


class DiesOnBadLine(Node):
    def parse(self, line, link):
        json.loads(line)
        return super().parse(line, link)


main(DiesOnBadLine)
