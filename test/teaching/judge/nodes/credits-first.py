"""Credits the first node that announced a prime, even if another one has the lower id."""
from correct_node import Node, main


class CreditsFirst(Node):
    def consider(self, message):
        if message["data"] > self.largest:
            super().consider(message)


main(CreditsFirst)
