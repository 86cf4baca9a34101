"""Connects to each peer once, and never again."""
from correct_node import Node, main


class NeverRedials(Node):
    def lost(self, address):
        del self.addresses[address]


main(NeverRedials)
