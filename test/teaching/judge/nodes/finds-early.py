"""Not a mistake: announces its first prime as soon as one peer is there, before a second one can have joined."""
from correct_node import Node, main


class FindsEarly(Node):
    def bind(self, link, peer):
        super().bind(link, peer)
        if self.largest == 2:
            self.found(3)


main(FindsEarly)
