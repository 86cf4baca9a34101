"""Never evicts a peer."""
from correct_node import Node, main


class NeverEvicts(Node):
    def evict(self):
        pass


main(NeverEvicts)
