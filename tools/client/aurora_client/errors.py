"""The errors that end a command. No message contains a token."""


class ClientError(Exception):
    exit_code = 1


class UsageError(ClientError):
    exit_code = 2


class NotSignedIn(ClientError):
    exit_code = 3
