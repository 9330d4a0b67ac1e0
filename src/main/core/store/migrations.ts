// Schema migrations, one per version (PRAGMA user_version). Never edit a released migration.
import type { DatabaseSync } from 'node:sqlite'
import { convertDocuments } from './convertDocuments.ts'

const steps: ReadonlyArray<string | ((database: DatabaseSync) => void)> = [
  `
  CREATE TABLE connections (
    id TEXT PRIMARY KEY,
    name TEXT NOT NULL UNIQUE COLLATE NOCASE,
    read_only INTEGER NOT NULL,
    endpoint TEXT NOT NULL,
    created_at TEXT NOT NULL
  ) STRICT;
  CREATE TABLE sealed_secrets (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    hop INTEGER NOT NULL,
    sealed BLOB NOT NULL,
    PRIMARY KEY (connection_id, hop)
  ) STRICT;
  CREATE TABLE audit (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    at TEXT NOT NULL,
    connection_id TEXT,
    connection_name TEXT NOT NULL,
    who TEXT NOT NULL,
    via TEXT NOT NULL,
    what TEXT NOT NULL,
    target TEXT NOT NULL,
    text TEXT NOT NULL,
    command TEXT,
    outcome TEXT NOT NULL,
    detail TEXT NOT NULL
  ) STRICT;
  CREATE INDEX audit_by_connection ON audit (connection_id, id);
  `,
  // Secrets can now also belong to a node connection, a server in a setup, or a swarm (its unlock key).
  `
  CREATE TABLE secrets (
    owner TEXT NOT NULL,
    hop INTEGER NOT NULL,
    sealed BLOB NOT NULL,
    PRIMARY KEY (owner, hop)
  ) STRICT;
  INSERT INTO secrets (owner, hop, sealed) SELECT connection_id, hop, sealed FROM sealed_secrets;
  DROP TABLE sealed_secrets;
  CREATE TRIGGER secrets_go_with_connection AFTER DELETE ON connections BEGIN
    DELETE FROM secrets WHERE owner = OLD.id OR owner LIKE 'node:' || OLD.id || ':%';
  END;
  CREATE TABLE node_links (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    node_id TEXT NOT NULL,
    hostname TEXT NOT NULL,
    address TEXT NOT NULL,
    manager INTEGER NOT NULL,
    way TEXT,
    own TEXT,
    seen_at TEXT NOT NULL,
    PRIMARY KEY (connection_id, node_id)
  ) STRICT;
  CREATE TABLE setups (
    id TEXT PRIMARY KEY,
    updated_at TEXT NOT NULL,
    document TEXT NOT NULL
  ) STRICT;
  `,
  // The last known swarm ID of each connection. It is needed to find the unlock key, because a locked manager
  // does not report its swarm ID.
  `
  CREATE TABLE seen_swarms (
    connection_id TEXT PRIMARY KEY REFERENCES connections (id) ON DELETE CASCADE,
    swarm_id TEXT NOT NULL
  ) STRICT;
  `,
  // Stack revisions are keyed by swarm, so they survive if a connection is removed and added again.
  // Registry passwords are stored in `secrets` under the owner `registry:SERVER`.
  // `second_tasks` records the temporary replicas that a node drain adds, for recovery after a crash.
  `
  CREATE TABLE stack_revisions (
    id TEXT PRIMARY KEY,
    swarm_id TEXT NOT NULL,
    stack TEXT NOT NULL,
    number INTEGER NOT NULL,
    at TEXT NOT NULL,
    who TEXT NOT NULL,
    via TEXT NOT NULL,
    outcome TEXT NOT NULL,
    detail TEXT NOT NULL,
    document TEXT NOT NULL,
    UNIQUE (swarm_id, stack, number)
  ) STRICT;
  CREATE TABLE registries (
    server TEXT PRIMARY KEY,
    username TEXT NOT NULL,
    added_at TEXT NOT NULL
  ) STRICT;
  CREATE TABLE share_profiles (
    id TEXT PRIMARY KEY,
    name TEXT NOT NULL UNIQUE,
    document TEXT NOT NULL
  ) STRICT;
  CREATE TABLE second_tasks (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    service_id TEXT NOT NULL,
    service TEXT NOT NULL,
    usual INTEGER NOT NULL,
    raised INTEGER NOT NULL,
    program TEXT NOT NULL,
    at TEXT NOT NULL,
    PRIMARY KEY (connection_id, service_id)
  ) STRICT;
  `,
  // Multi-step operations in progress, so that the next start can report those that were interrupted.
  `
  CREATE TABLE unfinished_operations (
    id TEXT PRIMARY KEY,
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    who TEXT NOT NULL,
    program TEXT NOT NULL,
    at TEXT NOT NULL,
    document TEXT NOT NULL
  ) STRICT;
  `,
  // Image usage by service, and cached registry lookups of newer version tags.
  `
  CREATE TABLE image_uses (
    swarm_id TEXT NOT NULL,
    service TEXT NOT NULL,
    image TEXT NOT NULL,
    seen_at TEXT NOT NULL,
    PRIMARY KEY (swarm_id, service, image)
  ) STRICT;
  CREATE TABLE newer_tags (
    image TEXT PRIMARY KEY,
    looked_up_at TEXT NOT NULL,
    document TEXT NOT NULL
  ) STRICT;
  `,
  // Leases for exclusive work when the desktop app and the browser host share a data folder.
  `
  CREATE TABLE leases (
    name TEXT PRIMARY KEY,
    program TEXT NOT NULL,
    host TEXT NOT NULL,
    at TEXT NOT NULL
  ) STRICT;
  `,
  // One document that holds all alert rules and channels, and a table of the alerts that have fired.
  `
  CREATE TABLE alert_settings (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    document TEXT NOT NULL
  ) STRICT;
  CREATE TABLE alerts (
    id INTEGER PRIMARY KEY,
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    key TEXT NOT NULL,
    since TEXT NOT NULL,
    ended_at TEXT,
    muted_until TEXT,
    document TEXT NOT NULL
  ) STRICT;
  CREATE INDEX alerts_of_a_cluster ON alerts (connection_id, ended_at);
  `,
  // Each app's latest commits, and its builds with their logs.
  `
  CREATE TABLE app_commits (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    app TEXT NOT NULL,
    document TEXT NOT NULL,
    PRIMARY KEY (connection_id, app)
  ) STRICT;
  CREATE TABLE app_builds (
    id INTEGER PRIMARY KEY,
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    app TEXT NOT NULL,
    document TEXT NOT NULL,
    log TEXT NOT NULL
  ) STRICT;
  CREATE INDEX builds_of_an_app ON app_builds (connection_id, app);
  `,
  // When each channel was notified of an alert.
  `ALTER TABLE alerts ADD COLUMN told TEXT NOT NULL DEFAULT '{}';`,
  // Connections that the user disconnected stay disconnected after a restart.
  `ALTER TABLE connections ADD COLUMN disconnected INTEGER NOT NULL DEFAULT 0;`,
  // Store each secret once per encryption method. The desktop app uses the keychain, and the browser host
  // uses a key file.
  `
  CREATE TABLE sealed_before AS SELECT owner, hop, sealed FROM secrets;
  DROP TABLE secrets;
  CREATE TABLE secrets (
    owner TEXT NOT NULL,
    hop INTEGER NOT NULL,
    sealer TEXT NOT NULL,
    sealed BLOB NOT NULL,
    PRIMARY KEY (owner, hop, sealer)
  ) STRICT;
  INSERT INTO secrets SELECT owner, hop, 'keychain', sealed FROM sealed_before;
  DROP TABLE sealed_before;
  `,
  // Activity history per swarm, and the periods during which it was recorded. Times are epoch milliseconds.
  `
  CREATE TABLE activity (
    swarm_id TEXT NOT NULL,
    id TEXT NOT NULL,
    at INTEGER NOT NULL,
    type TEXT NOT NULL,
    actor_id TEXT NOT NULL,
    actor_name TEXT NOT NULL,
    document TEXT NOT NULL,
    PRIMARY KEY (swarm_id, id)
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX activity_by_time ON activity (swarm_id, at);
  CREATE INDEX activity_by_actor ON activity (swarm_id, actor_name, at);
  CREATE TABLE task_exits (
    swarm_id TEXT NOT NULL,
    task_id TEXT NOT NULL,
    service_id TEXT NOT NULL,
    at INTEGER NOT NULL,
    number INTEGER NOT NULL,
    document TEXT NOT NULL,
    PRIMARY KEY (swarm_id, task_id)
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX task_exits_by_service ON task_exits (swarm_id, service_id, number);
  CREATE TABLE watched_times (
    swarm_id TEXT NOT NULL,
    since INTEGER NOT NULL,
    until INTEGER NOT NULL,
    PRIMARY KEY (swarm_id, since)
  ) STRICT, WITHOUT ROWID;
  `,
  // The network test schedule, latest result and history. Consecutive tests with the same result are grouped.
  `
  CREATE TABLE network_tests (
    connection_id TEXT PRIMARY KEY REFERENCES connections (id) ON DELETE CASCADE,
    every_minutes INTEGER NOT NULL,
    changed_at TEXT NOT NULL,
    latest TEXT,
    overlay TEXT
  ) STRICT;
  CREATE TABLE network_runs (
    id INTEGER PRIMARY KEY,
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    until TEXT NOT NULL,
    document TEXT NOT NULL
  ) STRICT;
  CREATE INDEX network_runs_of_a_cluster ON network_runs (connection_id, id);
  `,
  // Automation rules with their next run time, and their run history.
  `
  CREATE TABLE automation_rules (
    id TEXT PRIMARY KEY,
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    next_at TEXT,
    document TEXT NOT NULL
  ) STRICT;
  CREATE TABLE automation_runs (
    id INTEGER PRIMARY KEY,
    rule_id TEXT NOT NULL REFERENCES automation_rules (id) ON DELETE CASCADE,
    program TEXT NOT NULL,
    began_at TEXT NOT NULL,
    ended_at TEXT,
    document TEXT NOT NULL
  ) STRICT;
  CREATE INDEX automation_runs_of_a_rule ON automation_runs (rule_id, id);
  `,
  // Backup destinations and their cached manifests.
  `
  CREATE TABLE backup_destinations (
    name TEXT PRIMARY KEY COLLATE NOCASE,
    document TEXT NOT NULL
  ) STRICT;
  CREATE TABLE backup_copies (
    destination TEXT NOT NULL REFERENCES backup_destinations (name) ON DELETE CASCADE,
    path TEXT NOT NULL,
    version TEXT NOT NULL,
    document TEXT NOT NULL,
    PRIMARY KEY (destination, path)
  ) STRICT, WITHOUT ROWID;
  `,
  // Access tokens for the browser host, in addition to its startup token. `clusters` is a JSON list of IDs, or NULL for all.
  `
  CREATE TABLE people (
    id TEXT PRIMARY KEY,
    hash TEXT NOT NULL UNIQUE,
    name TEXT NOT NULL UNIQUE COLLATE NOCASE,
    role TEXT NOT NULL,
    clusters TEXT,
    created_at TEXT NOT NULL,
    expires_at TEXT,
    last_used_at TEXT,
    last_used_from TEXT NOT NULL DEFAULT ''
  ) STRICT;
  `,
  // Lists the clusters in which automation rules are created from service labels.
  `
  CREATE TABLE automation_labels (
    connection_id TEXT PRIMARY KEY REFERENCES connections (id) ON DELETE CASCADE
  ) STRICT, WITHOUT ROWID;
  `,
  // The name and endpoint of the always-on host that the desktop app connects to.
  `
  CREATE TABLE always_on_host (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    name TEXT NOT NULL,
    endpoint TEXT NOT NULL
  ) STRICT;
  `,
  // The stacks that a token can access, as a JSON list of names, or NULL for all.
  `
  ALTER TABLE people ADD COLUMN stacks TEXT;
  `,
  // Each cluster's Git webhook URL, and the last delivery per repository.
  `
  CREATE TABLE webhooks (
    connection_id TEXT PRIMARY KEY REFERENCES connections (id) ON DELETE CASCADE,
    address TEXT NOT NULL
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE webhook_deliveries (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    repository TEXT NOT NULL,
    document TEXT NOT NULL,
    UNIQUE (connection_id, repository)
  ) STRICT;
  `,
  // The location where a service last ran, and the temporary constraints that keep the service there. Both
  // are stored as JSON.
  `
  CREATE TABLE service_locations (
    connection_id TEXT NOT NULL REFERENCES connections (id) ON DELETE CASCADE,
    service_id TEXT NOT NULL,
    location TEXT NOT NULL,
    pin TEXT,
    program TEXT NOT NULL,
    at TEXT NOT NULL,
    PRIMARY KEY (connection_id, service_id)
  ) STRICT;
  `,
  // Adds recovery state to operations, adds a table of small named JSON documents, and allows alerts that
  // belong to no cluster.
  `
  ALTER TABLE unfinished_operations ADD COLUMN recovery TEXT;
  CREATE TABLE documents (name TEXT PRIMARY KEY, document TEXT NOT NULL) STRICT, WITHOUT ROWID;
  ALTER TABLE alerts RENAME TO cluster_alerts;
  CREATE TABLE alerts (
    id INTEGER PRIMARY KEY,
    connection_id TEXT REFERENCES connections (id) ON DELETE CASCADE,
    key TEXT NOT NULL,
    since TEXT NOT NULL,
    ended_at TEXT,
    muted_until TEXT,
    document TEXT NOT NULL,
    told TEXT NOT NULL DEFAULT '{}'
  ) STRICT;
  INSERT INTO alerts SELECT id, connection_id, key, since, ended_at, muted_until, document, told FROM cluster_alerts;
  DROP TABLE cluster_alerts;
  CREATE INDEX alerts_of_a_cluster ON alerts (connection_id, ended_at);
  `,
  // Records which process runs an action, so that other processes can tell whether it was interrupted.
  `
  ALTER TABLE audit ADD COLUMN program TEXT;
  `,
  // Records when an alert's recovery was announced, and adds a daily reminder to the rule "Automation failed" if
  // it is unchanged. Earlier releases also cannot read the newer kinds of channel and alert rule.
  `
  UPDATE alerts SET document = json_set(document, '$.resolvedAt', ended_at) WHERE document ->> 'endIsNews';
  UPDATE alert_settings SET document = ifnull((
    SELECT json_set(document, fullkey || '.remindHours', 24) FROM json_each(document, '$.rules')
    WHERE value ->> 'id' = 'automation' AND value ->> 'name' = 'Automation failed' AND value ->> 'on'
      AND value ->> '$.when.what' = 'automation' AND value ->> 'minutes' = 0 AND value ->> 'only' = '[]'
      AND ifnull(value ->> 'remindHours', 0) = 0
  ), document);
  `,
  // Each start looks for interrupted actions.
  `CREATE INDEX IF NOT EXISTS audit_running ON audit (id) WHERE outcome = 'running';`,
  // Version 0.3 stored its default `withRegistryAuth: false` in every rule, and ignored it. That value now keeps a
  // service's credentials, which may have expired.
  `
  UPDATE automation_rules SET document = json_set(document, '$.actions', json((
    SELECT json_group_array(json(iif(value ->> 'withRegistryAuth', value, json_remove(value, '$.withRegistryAuth'))))
    FROM json_each(document, '$.actions')
  ))) WHERE instr(document, '"withRegistryAuth":false') AND json_valid(document);
  `,
  // The list of problems reads the last day's failures every few seconds.
  `CREATE INDEX IF NOT EXISTS audit_failures ON audit (connection_id, at) WHERE outcome IN ('failed', 'rolledBack');`,
  convertDocuments,
  `
  CREATE TABLE IF NOT EXISTS site_days (
    day INTEGER NOT NULL,
    swarm_id TEXT NOT NULL,
    site TEXT NOT NULL,
    up_ms INTEGER NOT NULL,
    down_ms INTEGER NOT NULL,
    intervals TEXT NOT NULL,
    PRIMARY KEY (day, swarm_id, site)
  ) STRICT;
  `,
  // An action's changes to swarm objects, and indexes for alerts, which are now kept for 400 days.
  (database) => {
    if (!database.prepare(`SELECT 1 FROM pragma_table_info('audit') WHERE name = 'writes'`).get())
      database.exec('ALTER TABLE audit ADD COLUMN writes TEXT')
    database.exec(`
      CREATE INDEX IF NOT EXISTS alerts_by_start ON alerts (since);
      CREATE INDEX IF NOT EXISTS alerts_by_end ON alerts (ended_at);
    `)
  },
]

/** The version this release writes. */
export const schemaVersion = steps.length

export function readVersion(database: DatabaseSync): number {
  const version = database.prepare('PRAGMA user_version').get()?.['user_version']
  if (typeof version !== 'number') throw new Error('the database has no schema version')
  return version
}

/** Migrates to `schemaVersion` in one transaction. Leaves a newer schema unchanged. */
export function migrate(database: DatabaseSync): void {
  if (readVersion(database) >= schemaVersion) return
  database.exec('BEGIN IMMEDIATE')
  try {
    // Another process may have migrated the database while this one waited for the write lock.
    const from = readVersion(database)
    for (const step of steps.slice(from))
      if (typeof step === 'string') database.exec(step)
      else step(database)
    if (from < schemaVersion) database.exec(`PRAGMA user_version = ${schemaVersion}`)
    database.exec('COMMIT')
  } catch (error) {
    database.exec('ROLLBACK')
    throw error
  }
}
