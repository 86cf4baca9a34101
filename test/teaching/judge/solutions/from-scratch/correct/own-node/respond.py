from node import Node

NODE = Node(STATE, update_last_heard_from, send_message_to)


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    NODE.receive(msg_type, (msg_originator, msg_id), msg_forwarder, ttl, data)
