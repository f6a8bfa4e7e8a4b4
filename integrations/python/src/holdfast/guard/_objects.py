"""Keeps the objects that a session of SQLAlchemy has loaded as current as the rows that a guard has locked."""

from __future__ import annotations

import sys
from collections.abc import Collection, Mapping
from typing import Any

from ._rules import old_read

_ROWS_PER_QUERY = 500


def refresh(
    session: Any, table: str | None = None, where: Mapping[str, object] | None = None, written: Collection[str] = ()
) -> None:
    """Reads the loaded columns of the objects of a table again, or those of all objects.

    Raises `StaleToken` if a column had an old value, and the program has changed it or is about to write it.
    Expiring the objects would be simpler, but asyncio cannot load an attribute later.
    """
    by_mapper: dict[Any, list[Any]] = {}
    for state in session.identity_map.all_states():
        if state.obj() is not None and (table is None or _is_selected(state, table, where or {})):
            by_mapper.setdefault((state.mapper, state.modified), []).append(state)
    with session.no_autoflush:
        for (mapper, _), states in by_mapper.items():
            for start in range(0, len(states), _ROWS_PER_QUERY):
                _refresh(session, mapper, states[start : start + _ROWS_PER_QUERY], written)


def _is_selected(state: Any, table: str, where: Mapping[str, object]) -> bool:
    """Only the primary key excludes an object of the table, because its other values can be old."""
    keys = {column.name: it for column, it in zip(state.mapper.primary_key, state.identity)}
    is_other = any(type(where.get(name)) is type(it) is int and where[name] != it for name, it in keys.items())
    return not is_other and any(it.name == table.rpartition(".")[2] for it in state.mapper.tables)


def _refresh(session: Any, mapper: Any, states: list[Any], written: Collection[str]) -> None:
    sql, set_loaded = sys.modules["sqlalchemy"], sys.modules["sqlalchemy.orm.attributes"].set_committed_value
    by_key, keys = {it.identity: it for it in states}, mapper.primary_key
    loaded = [it for it in mapper.column_attrs if any(it.key in state.dict for state in states)]
    matches = keys[0].in_([it[0] for it in by_key]) if len(keys) == 1 else sql.tuple_(*keys).in_(list(by_key))
    query = sql.select(*keys, *(it.class_attribute.label(None) for it in loaded)).select_from(mapper).where(matches)
    if states[0].modified and session.get_bind(mapper).dialect.name in ("mysql", "mariadb"):
        query = query.with_for_update()  # it reads beyond the snapshot, and the flush would lock these rows anyway
    for row in session.execute(query).all() if loaded else ():
        state = by_key.get(tuple(row[: len(keys)]))
        if state is None:
            continue
        for attribute, value in zip(loaded, row[len(keys) :]):
            history, column = state.attrs[attribute.key].history, attribute.columns[0]
            known = history.deleted or history.unchanged
            if known and not column.type.compare_values(known[0], value):
                if history.has_changes() or getattr(column, "name", None) in written:
                    raise old_read(mapper.local_table.name, f"the session has loaded an old value of {attribute.key}")
                set_loaded(state.obj(), attribute.key, value)
