"""The models of Django and SQLAlchemy as tables. They convert values with their own types."""

from __future__ import annotations

import enum
import operator
import sys
from typing import Any

from .._errors import InvalidArgument
from ._rows import Condition, RowGuard, Table

_OPERATORS: dict[str, Any] = {
    "=": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


def not_a_table(table: object) -> InvalidArgument:
    return InvalidArgument(f"table is {table!r}; it must be the name of a table, or a model of the database's ORM")


def _unknown(name: str, title: str) -> InvalidArgument:
    return InvalidArgument(f"{name!r} is no column of the model for {title}")


class DjangoModel(Table):
    def __init__(self, connection: Any, model: Any, is_named: bool) -> None:
        super().__init__(*model._meta.db_table.replace('"', "").split("."))  # Django documents `_meta`
        self._connection, self._model, self._is_named = connection, model, is_named
        fields = model._meta.local_concrete_fields
        self._fields = {name: it for it in fields for name in (it.column, it.attname, it.name)}
        self._fields["pk"] = model._meta.pk

    def column(self, name: str) -> str:
        if name not in self._fields and not self._is_named:
            raise _unknown(name, self.title)
        return str(self._fields[name].column) if name in self._fields else name

    def value(self, name: str, value: object) -> object:
        return self._fields[name].get_db_prep_save(value, self._connection) if name in self._fields else value

    def load(self, guard: RowGuard, row: dict[str, Any]) -> Any:
        if self._is_named:
            return row
        query = guard.select(guard.conditions, "*, ")
        found = self._model._base_manager.db_manager(self._connection.alias).raw(query.sql, query.parameters)
        return next(iter(found))


class SqlAlchemyModel(Table):
    def __init__(self, database: Any, connection: Any, mapper: Any) -> None:
        table = mapper.local_table
        super().__init__(*filter(None, [connection.schema_for_object(table), table.name]))
        self._database, self._mapper = database, mapper
        self._columns = {**{it.name: it for it in table.columns}, **dict(mapper.columns.items())}

    def _column(self, name: str) -> Any:
        if name not in self._columns:
            raise _unknown(name, self.title)
        return self._columns[name]

    def column(self, name: str) -> str:
        return str(self._column(name).name)

    def value(self, name: str, value: object) -> object:
        return Typed(value, self._column(name).type)

    def load(self, guard: RowGuard, row: dict[str, Any]) -> Any:
        return self.fetch(guard.conditions)[0]

    def reload(self, guard: RowGuard) -> None:
        loaded = [it for it in self._database.identity_map.values() if isinstance(it, self._mapper.class_)]
        if loaded and guard.key and all(it.name in self._columns for it in guard.key):
            self.fetch(guard.key)
        else:
            for it in loaded:
                self._database.refresh(it)

    def fetch(self, conditions: list[Condition]) -> list[Any]:
        tests = [_OPERATORS[sign](self._column(name), value) for name, sign, value in conditions]
        query = sys.modules["sqlalchemy"].select(self._mapper.class_).where(*tests)
        return list(self._database.execute(query.execution_options(populate_existing=True)).unique().scalars())


class Typed:
    """A parameter with the type of its column in SQLAlchemy."""

    def __init__(self, value: object, column_type: object) -> None:
        self.value, self.type = value, column_type


class SqlAlchemyName(Table):
    """A table that the program has given by its name, for use with a session of SQLAlchemy.

    SQLAlchemy cannot find a model by the name of its table, except through an object that the session has loaded. So
    this class refuses values that only a model can convert.
    """

    def __init__(self, session: Any, name: str) -> None:
        super().__init__(*name.split("."))
        self._session = session

    def value(self, name: str, value: object) -> object:
        if isinstance(value, (enum.Enum, dict, list)):
            raise InvalidArgument(
                f"{name} is a {type(value).__name__}, which only its model can convert; pass the class of the model"
                f" instead of the name {self.title!r}"
            )
        return value

    def load(self, guard: RowGuard, row: dict[str, Any]) -> Any:
        self.reload(guard)
        return row

    def reload(self, guard: RowGuard) -> None:
        for model in {type(it) for it in self._session.identity_map.values()}:
            mapper = sys.modules["sqlalchemy"].inspect(model)
            if any(getattr(it, "name", None) == self.path[-1] for it in mapper.tables):
                SqlAlchemyModel(self._session, self._session.connection(), mapper).reload(guard)
