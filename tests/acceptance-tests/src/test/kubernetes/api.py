"""Calls the API server of the test, and runs programs."""

import http.client
import json
import ssl
import subprocess
import threading


class ApiError(Exception):
    """The API server has refused a request, or has not answered."""


class Api:
    """Each thread has its own connection."""

    def __init__(self, port, certificate, token):
        self.port = port
        self.tls = ssl.create_default_context(cafile=certificate)
        self.token = token
        self.local = threading.local()

    def send(self, method, path, body=None):
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=60)
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        try:
            self.local.connection.request(method, path, body and json.dumps(body), headers)
            response = self.local.connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.local.connection.close()
            raise ApiError(f"{method} {path}: {error}") from error
        if response.status >= 300:
            raise ApiError(f"{method} {path}: {text.decode()}")
        return text

    def call(self, method, path, body=None):
        return json.loads(self.send(method, path, body))

    def list(self, path):
        return self.call("GET", path)["items"]

    def is_ready(self):
        try:
            return self.send("GET", "/readyz") == b"ok"
        except ApiError:
            return False


def run(*words, text=None):
    result = subprocess.run([str(word) for word in words], input=text or "", capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise RuntimeError(f"{result.args} has failed: {result.stderr}")
