class Queue:
    def __init__(self, limit):
        self.limit, self.items = limit, []

    def offer(self, item):
        if item in self.items:
            return False
        self.items = [*self.items[-self.limit :], item]
        return True
