"""Not a mistake: reads each link on its own, as threads do, so the first message of a new peer may come before an earlier one of another peer."""
import selectors
import time

from correct_node import Node, main

LATE = 0.1


class ReadsInTurn(Node):
    def ready(self, link, events):
        if events & selectors.EVENT_READ and link.peer is not None:
            now = time.monotonic()
            link.due = getattr(link, "due", None) or now + LATE
            if now < link.due:
                time.sleep(0.002)
                events &= ~selectors.EVENT_READ
            else:
                link.due = None
        super().ready(link, events)


main(ReadsInTurn)
