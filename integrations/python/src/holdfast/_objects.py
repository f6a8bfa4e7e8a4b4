"""Protects a guard or a named transaction from the objects that a session of SQLAlchemy has loaded before the lock.

A difference between an object and its row can also come from the program: from a JSON value that it has changed in
place, or from a time that the database has rounded. So it causes a refusal only for an object that can be older than
the grant, and a value that can be changed in place is never replaced.
"""

from __future__ import annotations

import sys
from collections.abc import Collection, MutableSet
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from numbers import Number
from typing import Any
from uuid import UUID

from ._drivers import next_orm_query
from ._errors import StaleToken

_ROWS_PER_QUERY = 500
_IMMUTABLE = type(None), str, bytes, Number, date, time, timedelta, UUID, Enum
# Keys in the `info` of an object: when a guard has compared it with its row, and the old values that it has left.
_COMPARED, _OLD_VALUES = "holdfast.compared", "holdfast.old"
_IS_MIXED = "holdfast.mixed"  # its values come from several queries, and `runid` is that of the last


def old_read(resource: str, cause: str, remedy: str = "claim the row before you read it") -> StaleToken:
    advice = f"Roll back and try again, and {remedy}"
    return StaleToken(f"the write to {resource} was refused, because {cause}. {advice}", "STALE")


def begin_grant() -> int:
    """Returns a number above those of all queries so far. From now on, each partial load marks its object."""
    orm = sys.modules.get("sqlalchemy.orm")
    event = sys.modules.get("sqlalchemy.event")
    if orm and event and hasattr(orm, "events") and not event.contains(orm.Mapper, "refresh", _note_refresh):
        event.listen(orm.Mapper, "refresh", _note_refresh, raw=True)
    return next_orm_query()


def _note_refresh(state: Any, _context: object, loaded: Collection[str] | None) -> None:
    others = (it for it in state.mapper.column_attrs if loaded is not None and it.key not in loaded)
    state.info[_IS_MIXED] = any(it.key in state.dict and not it.columns[0].primary_key for it in others)


def _has_unknown_age(state: Any) -> bool:
    return state.runid is None or bool(state.info.get(_IS_MIXED))


def is_compared(state: Any, grant: int) -> bool:
    return bool(state.info.get(_COMPARED, 0) > grant)


def _is_old(state: Any, grant: int) -> bool:
    """An object that the program has inserted has no `runid`. It is current only until the end of its transaction."""
    if state.runid is None:
        transactions = state.session.get_transaction(), state.session.get_nested_transaction()
        if any(it is not None and state in it._new for it in transactions):
            return False
    loaded: int = 0 if _has_unknown_age(state) else state.runid or 0
    return loaded < grant and not is_compared(state, grant)


def loaded_objects(session: Any) -> list[Any]:
    return [it for it in session.identity_map.all_states() if not it.expired]


def selected(session: Any, update: Any, grant: int) -> list[Any]:
    """Lets the database find the objects of the row. Only a claim looks for those that were loaded under the lock."""
    sql, quote, found = sys.modules["sqlalchemy"], update.dialect.quote, []
    schema, _, name = update.table.rpartition(".")
    states = session.identity_map.all_states()
    if not update.is_claim:
        states = [it for it in states if _is_old(it, grant) or it.info.get(_OLD_VALUES)]
    for mapper in {it.mapper for it in states if not it.expired}:
        if any(it.name == name and (not schema or it.schema in (None, schema)) for it in mapper.tables):
            condition = update.condition(quote(name) + ".")
            query = sql.select(*mapper.primary_key).select_from(mapper).where(sql.text(condition.sql)).limit(2)
            for row in _read(session, mapper, query, condition.parameters):
                it = session.identity_map.get(mapper.identity_key_from_primary_key(row))
                if it is not None and sql.inspect(it).mapper is mapper:
                    found.append(sql.inspect(it))
    return found


def check(session: Any, states: list[Any], grant: int, written: Collection[str] = ()) -> None:
    """Runs before the guard's statements, which can flush. `written` has the columns that it changes."""
    refresh(session, [it for it in states if _is_old(it, grant)], grant, written)
    for state in states:
        _check_old_values(state, written)


def refresh(
    session: Any, states: list[Any], grant: int, written: Collection[str] = (), can_be_old: bool = False
) -> None:
    """Reads the loaded columns again. Expiring them would be simpler, but asyncio cannot load an attribute later."""
    by_mapper: dict[Any, list[Any]] = {}
    for state in states:
        by_mapper.setdefault(state.mapper, []).append(state)
    for mapper, own in by_mapper.items():
        for start in range(0, len(own), _ROWS_PER_QUERY):
            _refresh(session, mapper, own[start : start + _ROWS_PER_QUERY], grant, written, can_be_old)


def _refresh(
    session: Any, mapper: Any, states: list[Any], grant: int, written: Collection[str], can_be_old: bool
) -> None:
    sql, by_key, keys = sys.modules["sqlalchemy"], {it.identity: it for it in states}, mapper.primary_key
    columns = [it for it in mapper.column_attrs if isinstance(it.columns[0], sql.Column)]
    loaded = [it for it in columns if any(it.key in state.dict for state in states)]
    matches = keys[0].in_([it[0] for it in by_key]) if len(keys) == 1 else sql.tuple_(*keys).in_(list(by_key))
    query = sql.select(*keys, *(it.class_attribute.label(None) for it in loaded)).select_from(mapper).where(matches)
    for row in _read(session, mapper, query) if loaded else ():
        state = by_key.get(tuple(row[: len(keys)]))
        if state is not None:
            is_old, values = _is_old(state, grant), dict(zip(loaded, row[len(keys) :]))
            if not is_old or state.info.get(_IS_MIXED):  # a value without equality differs after each read
                values = {key: it for key, it in values.items() if _has_equality(it)}
            _compare(session, state, values, is_old or can_be_old, written)
            state.info[_COMPARED] = next_orm_query()


def _has_equality(value: object) -> bool:
    return isinstance(value, _IMMUTABLE) or type(value).__eq__ is not object.__eq__


def _is_rounded(own: object, stored: object, column: Any) -> bool:
    """Tells whether a column stores this for a value that the program has written."""
    if isinstance(own, datetime) and isinstance(stored, datetime):
        if (own.tzinfo is None) != (stored.tzinfo is None):
            own, stored = own.replace(tzinfo=None), stored.replace(tzinfo=None)
        has_lost_fraction = own.microsecond > 0 and stored.microsecond == 0
        return own == stored or (has_lost_fraction and abs(own - stored) < timedelta(seconds=1))
    scale = getattr(column.type, "scale", None)
    if isinstance(own, (float, Decimal)) and isinstance(stored, Decimal) and scale is not None:
        exact = Decimal(str(own))
        return exact.is_finite() and stored.is_finite() and abs(exact - stored) <= Decimal("0.5").scaleb(-scale)
    return False


def _is_mysql(session: Any, mapper: Any) -> bool:
    return session.get_bind(mapper).dialect.name in ("mysql", "mariadb")


def _read(session: Any, mapper: Any, query: Any, parameters: Any = None) -> Any:
    if _is_mysql(session, mapper):
        query = query.with_for_update()  # a plain read would see an old snapshot, or open one
    with session.no_autoflush:
        return session.execute(query, parameters or {}).all()


def _compare(session: Any, state: Any, row: dict[Any, object], is_old: bool, written: Collection[str]) -> None:
    for attribute, value in row.items():
        history, column = state.attrs[attribute.key].history, attribute.columns[0]
        known = history.deleted or history.unchanged
        if not known or column.type.compare_values(known[0], value):
            continue
        if _has_unknown_age(state) and not (history.has_changes() or isinstance(known[0], _IMMUTABLE)):
            continue  # a query can have loaded it under the lock, and the program changed it in place
        if is_old and (history.has_changes() or column.name in written) and not _is_rounded(known[0], value, column):
            raise _old_value(state, attribute.key)
        if isinstance(known[0], _IMMUTABLE):
            if not history.has_changes():
                _load(session, state, attribute.key, value)
        elif is_old:
            state.info.setdefault(_OLD_VALUES, {})[attribute.key] = known[0]


def _load(session: Any, state: Any, key: str, value: object) -> None:
    it = state.obj()
    if it is not None and isinstance(value, _IMMUTABLE):
        sys.modules["sqlalchemy.orm.attributes"].set_committed_value(it, key, value)
    elif it is not None:  # only a real load lets `Mutable` track the value
        with session.no_autoflush:
            session.refresh(it, [key], with_for_update=_is_mysql(session, state.mapper) or None)


def check_flush(session: Any, grant: int, early: MutableSet[Any]) -> None:
    """Refuses to store a change of an old value.

    `early` has the objects from before the first lock that no flush has compared. Their `runid` proves nothing,
    because the load of one column sets it. For other objects, a row that the transaction has written is current.
    """

    def can_be_old(state: Any) -> bool:
        # In MySQL, an object that was loaded under the lock can come from an older snapshot.
        is_written = state in session.get_transaction()._dirty
        return state in early or (not is_written and (_is_old(state, grant) or _is_mysql(session, state.mapper)))

    states = [sys.modules["sqlalchemy"].inspect(it) for it in session.dirty]
    unseen = [it for it in states if grant and not is_compared(it, grant) and can_be_old(it)]
    # The comparison locks the row in MySQL, which a mere change of a collection does not.
    changed = [it for it in unseen if session.is_modified(it.obj(), include_collections=False)]
    refresh(session, changed, grant, can_be_old=True)
    for state in changed:
        early.discard(state)
    for state in states:
        _check_old_values(state, ())


def _check_old_values(state: Any, written: Collection[str]) -> None:
    for key, value in state.info.get(_OLD_VALUES, {}).items():
        history = state.attrs[key].history
        is_written = history.has_changes() or state.mapper.columns[key].name in written
        if is_written and any(it is value for it in history.sum()):
            raise _old_value(state, key)


def _old_value(state: Any, key: str) -> StaleToken:
    cause = f"the session has an old value of {key}, from before the lock"
    return old_read(state.mapper.local_table.name, cause, "take the lock before the first read, or refresh the object after a claim")
