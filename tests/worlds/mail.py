"""A mail server that notes the simulated time of each message."""

import email
import email.policy
import socketserver
from dataclasses import dataclass


@dataclass
class Mail:
    time: float
    person: str
    subject: str
    text: str


class _Conversation(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 mail\r\n")
        for line in self.rfile:
            if line.startswith(b"QUIT"):
                self.wfile.write(b"221 bye\r\n")
                return
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                message = email.message_from_bytes(b"".join(iter(self.rfile.readline, b".\r\n")), policy=email.policy.default)
                person = message["to"].addresses[0].username
                text = message.get_body(("plain",)).get_content()
                self.server.mails.append(Mail(self.server.host.now, person, str(message["subject"]), text))
            self.wfile.write(b"250 ok\r\n")


class MailServer(socketserver.TCPServer):
    def __init__(self, host):
        super().__init__(("127.0.0.1", 0), _Conversation)
        self.host = host
        self.mails = []
        host.servers.append(self)
