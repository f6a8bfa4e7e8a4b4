-- Holdfast's guard for PostgreSQL (11 or later): refuses writes under stale fencing tokens.
-- Errors: HF001 the token is stale, HF002 no token was presented for the row's resource,
-- 55P03 another transaction has kept the resource locked for too long.
CREATE SCHEMA IF NOT EXISTS holdfast;

-- The newest token of each resource. The row with the empty name is a floor: each token below it is refused.
-- Delete rows only with `holdfast guard postgres --prune`, which raises the floor first.
CREATE TABLE IF NOT EXISTS holdfast.fencing (
  resource text PRIMARY KEY,
  token    bigint NOT NULL CHECK (token > 0)
);
INSERT INTO holdfast.fencing (resource, token) VALUES ('', 1) ON CONFLICT DO NOTHING;

-- Returns the current floor. Above READ COMMITTED, it fails with 40001 if the snapshot has an older one.
CREATE OR REPLACE FUNCTION holdfast.floor() RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  lowest bigint;
BEGIN
  IF current_setting('transaction_isolation') = 'read committed' THEN
    RETURN (SELECT token FROM holdfast.fencing WHERE resource = '');
  END IF;
  BEGIN
    SELECT token INTO lowest FROM holdfast.fencing WHERE resource = '' FOR SHARE;
    RAISE SQLSTATE 'HF000'; -- frees the row at once, so that a long transaction does not block the pruning
  EXCEPTION WHEN SQLSTATE 'HF000' THEN
    RETURN lowest;
  END;
END $$;

-- Presents a token for the rest of the transaction. Returns NULL if it is accepted, else the newest token.
-- An older token is always refused. An equal one is accepted if again is true: one holder may write in many transactions.
-- The row stays locked until the transaction ends; under READ COMMITTED the condition sees what was committed last.
-- Unless the application has set lock_timeout, this function waits at most 20 s.
CREATE OR REPLACE FUNCTION holdfast.present(the_resource text, the_token bigint, again boolean DEFAULT true)
RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  newest bigint;
  presented text := COALESCE(NULLIF(current_setting('holdfast.presented', true), ''), '{}');
  marker bigint := hashtextextended('holdfast.fencing ' || the_resource, 0);
  blocker integer;
  is_stored boolean;
  own_timeout text := current_setting('lock_timeout');
BEGIN
  IF COALESCE(the_resource, '') = '' OR the_token IS NULL OR the_token < 1 THEN
    RAISE EXCEPTION 'resource % and token %: a resource has a name, and a token is 1 or greater', the_resource, the_token
      USING ERRCODE = 'invalid_parameter_value';
  END IF;
  LOOP
    -- Refused without a lock: a late holder that sits in its transaction must not keep the others waiting.
    SELECT seen.token INTO newest FROM holdfast.fencing AS seen WHERE seen.resource = the_resource;
    IF newest > the_token OR (newest = the_token AND NOT again) THEN
      RETURN newest;
    END IF;
    PERFORM set_config('lock_timeout', COALESCE(NULLIF(own_timeout, '0'), '20s'), true);
    INSERT INTO holdfast.fencing AS seen (resource, token) VALUES (the_resource, the_token)
      ON CONFLICT (resource) DO UPDATE SET token = EXCLUDED.token
      WHERE seen.token < EXCLUDED.token OR (again AND seen.token = EXCLUDED.token);
    is_stored := FOUND;
    PERFORM set_config('lock_timeout', own_timeout, true);
    IF is_stored THEN
      -- The floor is read last, because the row of a newer holder can have been pruned since the first query.
      newest := holdfast.floor();
      IF newest > the_token THEN
        RETURN newest;
      END IF;
      PERFORM set_config(
        'holdfast.presented', (presented::jsonb || jsonb_build_object(the_resource, the_token))::text, true);
      -- pg_locks does not show row locks. This shared lock blocks nobody, and shows who has the resource.
      -- The server's table of locks is small, so a transaction marks only its first few dozen resources.
      IF length(presented) < 1000 THEN
        PERFORM pg_try_advisory_xact_lock_shared(marker);
      END IF;
      RETURN NULL;
    END IF;
    -- A newer token was committed meanwhile: look again.
  END LOOP;
EXCEPTION WHEN lock_not_available THEN
  SELECT pid INTO blocker FROM pg_locks
    WHERE locktype = 'advisory' AND granted AND pid <> pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
      AND objsubid = 1 AND (classid::bigint << 32 | objid::bigint) = marker;
  RAISE EXCEPTION 'token % was not presented for %: % still has the resource (lock timeout)',
      the_token, the_resource, COALESCE('the open transaction of pid ' || blocker, 'another transaction')
    USING ERRCODE = 'lock_not_available', HINT = 'Roll back and try again. If that transaction is frozen, '
      || COALESCE('end it with SELECT pg_terminate_backend(' || blocker || ').', 'find it in pg_stat_activity.');
END $$;

-- The same for statements written by hand: a stale token is an error, which ends the transaction.
CREATE OR REPLACE FUNCTION holdfast.require(the_resource text, the_token bigint, again boolean DEFAULT true)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  newest bigint := holdfast.present(the_resource, the_token, again);
BEGIN
  IF newest = the_token THEN
    RAISE EXCEPTION 'write to % refused: token % has claimed it or has written already', the_resource, the_token
      USING ERRCODE = 'HF001';
  ELSIF newest IS NOT NULL THEN
    RAISE EXCEPTION 'write to % refused: token % is stale, token % has been there', the_resource, the_token, newest
      USING ERRCODE = 'HF001', HINT = 'The lock has a newer holder, or the token is from another cluster.';
  END IF;
END $$;

-- Runs after each changed row, when no other trigger can change its key any more.
CREATE OR REPLACE FUNCTION holdfast.guard_row() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  presented jsonb := COALESCE(NULLIF(current_setting('holdfast.presented', true), ''), '{}')::jsonb;
  resource text;
BEGIN
  IF TG_OP <> 'INSERT' THEN
    resource := TG_ARGV[0] || (to_jsonb(OLD) ->> TG_ARGV[1]);
    IF NOT COALESCE(jsonb_exists(presented, resource), false) THEN
      RAISE EXCEPTION '% of a row of % refused: no fencing token was presented for %', TG_OP, TG_TABLE_NAME, resource
        USING ERRCODE = 'HF002';
    END IF;
  END IF;
  IF TG_OP = 'DELETE' THEN
    RETURN OLD;
  END IF;
  resource := TG_ARGV[0] || (to_jsonb(NEW) ->> TG_ARGV[1]);
  IF NOT COALESCE(jsonb_exists(presented, resource), false) THEN
    RAISE EXCEPTION '% of a row of % refused: no fencing token was presented for %', TG_OP, TG_TABLE_NAME, resource
      USING ERRCODE = 'HF002';
  END IF;
  RETURN NEW;
END $$;

CREATE OR REPLACE FUNCTION holdfast.guard_truncate() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE EXCEPTION 'TRUNCATE of % refused: its rows belong to many resources', TG_TABLE_NAME USING ERRCODE = 'HF002';
END $$;

-- Guards the partitions and child tables of a guarded table. Run it again after you have added one.
-- Partitions inherit the trigger for rows, but not the one for TRUNCATE. Child tables (INHERITS) inherit neither.
CREATE OR REPLACE FUNCTION holdfast.guard_children(parent regclass, prefix text, key text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  child regclass;
  is_partition boolean;
BEGIN
  FOR child, is_partition IN
    SELECT oid, relispartition FROM pg_class JOIN pg_inherits ON oid = inhrelid
      WHERE inhparent = parent AND relkind IN ('r', 'p')
  LOOP
    IF NOT is_partition THEN
      EXECUTE format('DROP TRIGGER IF EXISTS holdfast_guard ON %s', child);
      EXECUTE format('CREATE TRIGGER holdfast_guard AFTER INSERT OR UPDATE OR DELETE ON %s'
        ' FOR EACH ROW EXECUTE FUNCTION holdfast.guard_row(%L, %L)', child, prefix, key);
    END IF;
    EXECUTE format('DROP TRIGGER IF EXISTS holdfast_guard_truncate ON %s', child);
    EXECUTE format('CREATE TRIGGER holdfast_guard_truncate BEFORE TRUNCATE ON %s'
      ' FOR EACH STATEMENT EXECUTE FUNCTION holdfast.guard_truncate()', child);
    PERFORM holdfast.guard_children(child, prefix, key);
  END LOOP;
END $$;

GRANT USAGE ON SCHEMA holdfast TO PUBLIC;
GRANT EXECUTE ON FUNCTION holdfast.present(text, bigint, boolean), holdfast.require(text, bigint, boolean) TO PUBLIC;
