"""The fixture `holdfast_node`. pytest finds it when this package is installed."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from ._real_node import RealNode

__all__ = ["holdfast_node"]

_OF_OTHER_CLUSTER = "HOLDFAST_ACCESS_TOKEN", "HOLDFAST_TLS_", "HOLDFAST_CLUSTER_IDENTITY"


@pytest.fixture(scope="session")
def holdfast_node() -> Iterator[RealNode]:
    """A real node that all tests share. From its start on, `holdfast.connect()` without arguments finds it."""
    with RealNode() as node, pytest.MonkeyPatch.context() as patch:
        for name in [it for it in os.environ if it.startswith(_OF_OTHER_CLUSTER)]:
            patch.delenv(name)
        for name, value in node.env.items():
            patch.setenv(name, value)
        yield node
