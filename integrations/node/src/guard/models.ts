// Translates the names and values of a table, with the model of Drizzle or TypeORM if the program gives one.
import { InvalidArgument } from "../errors.js";
import type { Adapter, Row } from "./handles.js";

/* eslint-disable-next-line @typescript-eslint/no-explicit-any -- no library is installed to give its types */
type Any = any;

/** @internal */
export interface Model {
  /** The name of the table, after that of its schema if it has one. */
  readonly path: string[];
  column(key: string): string;
  /** Is missing for a table that has only a name. */
  toDatabase?(key: string, value: unknown): unknown;
  fromDatabase(row: Row): Row;
}

/** @internal */
export function modelOf(table: unknown, adapter: Adapter): Model {
  const handle: Any = adapter.handle;
  if (typeof table === "string") return { path: table.split("."), column: (key) => key, fromDatabase: (row) => row };
  const source = handle.getRepository && (handle.dataSource ?? handle.connection);
  if (source?.hasMetadata(table)) return ofTypeOrm(source.getMetadata(table), source.driver);
  if (handle.$with && Object.values(Object(table)).some(isDrizzleColumn)) return ofDrizzle(table, handle);
  throw new InvalidArgument(
    `table has the type ${typeof table}; it must be the name of a table, a table of Drizzle, or an entity of TypeORM`,
  );
}

const isDrizzleColumn = (it: Any) => typeof it?.mapToDriverValue === "function";

function unknown(key: string, path: string[]): never {
  throw new InvalidArgument(`${key} is no property of the model for ${path.join(".")}`);
}

function ofTypeOrm(entity: Any, driver: Any): Model {
  const path = entity.tablePath.split(".");
  const find = (key: string) => entity.findColumnWithPropertyPath(key) ?? unknown(key, path);
  return {
    path,
    column: (key) => find(key).databaseName,
    toDatabase: (key, value) => driver.preparePersistentValue(value, find(key)),
    fromDatabase(row) {
      const result = entity.create();
      for (const it of entity.columns) it.setEntityValue(result, driver.prepareHydratedValue(row[it.databaseName], it));
      return result;
    },
  };
}

/**
 * Returns the model of a Drizzle table. The names of the table and its columns are taken from a generated SELECT,
 * because they depend on the option `casing`, and only a statement shows the result.
 */
function ofDrizzle(table: Any, drizzle: Any): Model {
  const keys = Object.keys(table).filter((it) => isDrizzleColumn(table[it]));
  const quoted: string[] = drizzle.select().from(table).toSQL().sql.match(/"[^"]+"|`[^`]+`/g);
  const names = quoted.map((it) => it.slice(1, -1));
  const path = names.slice(keys.length);
  const column = (key: string) => names[keys.indexOf(key)] ?? unknown(key, path);
  return {
    path,
    column,
    toDatabase: (key, value) => table[key].mapToDriverValue(value),
    fromDatabase(row) {
      const convert = (key: string, it: unknown) => (it === null ? null : table[key].mapFromDriverValue(it));
      return Object.fromEntries(keys.map((key) => [key, convert(key, row[column(key)])]));
    },
  };
}
