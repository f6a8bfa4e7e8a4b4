"""The access token and the TLS files of a client, which can change while it runs."""

from __future__ import annotations

import os
import re
import ssl
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ._errors import InvalidArgument

_MAX_WRITE_SECONDS = 10  # after its last change, a file of tokens can be incomplete
_PEM_BLOCK = re.compile(rb"-----BEGIN ([A-Z0-9 ]+)-----.*?-----END \1-----", re.DOTALL)


class AccessToken:
    """A given token, or the first one in a file, which is read for each request."""

    def __init__(self, token: str, file: str) -> None:
        self._file, self._last = file, self._read(file)[0] if file else token.strip()
        if not re.fullmatch(r"[!-~]*", self._last):
            raise InvalidArgument("the access token must be one word of printable ASCII")

    def get(self) -> str:
        """Returns the previous token while its file is being replaced."""
        if self._file:
            with suppress(InvalidArgument, OSError):
                token, ends_with_token = self._read(self._file)
                can_be_cut = ends_with_token and len(token) < len(self._last)
                if not can_be_cut or abs(time.time() - os.path.getmtime(self._file)) >= _MAX_WRITE_SECONDS:
                    self._last = token
        return self._last

    @staticmethod
    def _read(file: str) -> tuple[str, bool]:
        """Reads a file as a node does: "#" begins a comment at the start of a line or after a space."""
        try:
            content = Path(file).read_bytes()
        except (OSError, ValueError) as e:
            raise InvalidArgument(f"cannot read the access token file {file}: {e}") from e
        text = content.decode("utf-8-sig", "replace")
        token = re.sub(r"(?m)(^|[ \t])#.*", "", text).strip().partition("\n")[0].strip()
        if not re.fullmatch(r"[!-~]+", token):
            raise InvalidArgument(f"the access token {file} must be one word of printable ASCII, saved as UTF-8")
        return token, text.endswith(token)


class TlsFiles:
    """The authority, the certificate and the key, which are read for each new connection."""

    def __init__(self, ca: str, certificate: str, key: str) -> None:
        if key and not certificate:
            raise InvalidArgument(f"the key is {key}, but tls_certificate (HOLDFAST_TLS_CERTIFICATE) is not set")
        self._given = [it for it in (ca, certificate, key) if it]
        self._ca, self._certificate, self._key = "" if ca == "system" else ca, certificate, key
        self._contents = self._read()
        self._context = self._load()

    def context(self, warn: Callable[[str], object]) -> ssl.SSLContext:
        """Returns the context of the last files that were valid together. It reports invalid ones once."""
        contents = self._read()
        if contents != self._contents:
            changed = [new for new, old in zip(contents, self._contents) if new != old]
            try:
                if any(b"-----" in _PEM_BLOCK.sub(b"", it) for it in changed):
                    raise InvalidArgument(f"one of the TLS files {self._given} is incomplete")
                context = self._load()
                if self._read() != contents:
                    return self._context  # they are being written
                self._context = context
            except InvalidArgument as e:
                warn(f"The previous TLS files stay in use: {e}")
            self._contents = contents
        return self._context

    def _read(self) -> list[bytes]:
        def read(file: str) -> bytes:
            try:
                return Path(file).read_bytes() if os.path.isfile(file) else b""  # a pipe can be read only once
            except OSError:
                return b""  # `_load` reports it

        return [read(it) for it in (self._ca, self._certificate, self._key)]

    def _load(self) -> ssl.SSLContext:
        try:
            context = ssl.create_default_context(cafile=self._ca or None)
            if self._certificate:
                context.load_cert_chain(self._certificate, self._key or None)
        except OSError as e:
            raise InvalidArgument(f"cannot use the TLS files {self._given}: {e}") from e
        return context
