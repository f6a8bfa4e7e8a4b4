"""Connections to nodes, and the words for their errors."""

from __future__ import annotations

import http.client
import json
import re
import socket
import ssl
from urllib.parse import SplitResult

from ._names import Names
from ._timing import now


class Connection(http.client.HTTPConnection):
    """A connection whose `connect` continues the TLS handshake if it is called again after a timeout."""

    def __init__(self, url: SplitResult, timeout: float, names: Names, tls: ssl.SSLContext | None) -> None:
        self.default_port = http.client.HTTPS_PORT if tls else http.client.HTTP_PORT
        super().__init__(url.netloc, timeout=timeout)
        self.created, self.tls, self._names = now(), tls, names

    def connect(self) -> None:
        # Another kind of context can verify the certificate in `wrap_socket`, so its handshake cannot be deferred.
        defers = type(self.tls) is ssl.SSLContext
        if not self.sock:
            self.sock = self._names.connect(self.host, self.port, self.timeout or 0)
            self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.sock.settimeout(self.timeout)
            if self.tls:
                name = self.host.removesuffix(".")  # TLS forbids the final dot of an absolute name
                self.sock = self.tls.wrap_socket(self.sock, server_hostname=name, do_handshake_on_connect=not defers)
        if defers and isinstance(self.sock, ssl.SSLSocket):
            self.sock.settimeout(self.timeout)
            self.sock.do_handshake()

    def require_cluster(self, cluster_id: str) -> None:
        """Fails unless the server on this connection shows the id. It asks without the access token."""
        self.request("GET", "/livez")
        page = json.loads(self.getresponse().read())
        if not self.sock or not isinstance(page, dict) or page.get("clusterId") != cluster_id:
            raise ConnectionRefusedError("the server there has not shown the id of the cluster")

    def can_continue(self, error: BaseException) -> bool:
        """Tells whether `connect` has only timed out in its handshake."""
        return isinstance(error, socket.timeout) and isinstance(self.sock, ssl.SSLSocket)

    def explain(self, error: BaseException) -> str:
        if isinstance(error, ssl.SSLCertVerificationError):
            advice = "check HOLDFAST_TLS_CA or tls_ca, and the host name"
            if "key usage" in str(error):
                advice = "`holdfast doctor` shows how to repair the authority"
            return f"its certificate is not trusted: {error}; {advice}"
        if isinstance(error, ssl.SSLError) and re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA)", str(error)):
            advice = "check HOLDFAST_TLS_CERTIFICATE or tls_certificate"
            return f"it refuses the certificate of this client: {error}; {advice}"
        if isinstance(error, ConnectionResetError) and not self.tls:
            return f"{error}; if this port uses TLS, set HOLDFAST_TLS_CA or tls_ca"
        if type(error) is http.client.BadStatusLine:
            return "this port does not speak HTTP/1; use the HTTP port of the node, such as 7431"
        return str(error) or type(error).__name__
