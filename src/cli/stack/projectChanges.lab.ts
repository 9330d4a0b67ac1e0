// Takes a project through random changes with `swarmdeck up`, beside the same project under Compose.
// SEED selects another sequence.
import { execFileSync } from 'node:child_process'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../../../e2e/lab/freshLab.ts'
import { seededRandom } from '../../demo/random.ts'
import {
  migrationFiles,
  notesFiles,
  requestFromNodes,
  staticFiles,
  writeNotesFiles,
} from '../../testing/compose/notesProject.ts'
import { createProjectFolder, labTerminal, type Files } from '../../testing/stacks/projectFolder.ts'
import { TestRepository } from '../../testing/stacks/repositoryFixture.ts'

const SEED = Number(process.env['SEED'] ?? 1)
const KINDS = [
  'code',
  'variable',
  'static',
  'migration',
  'failed build',
  'failed migration',
  'rollback',
] as const
const CHANGES = 30
/** Five revisions and the previous release. */
const MAX_KEPT_VERSIONS = 7

/** A folder with more than 20 files no longer becomes configs. Start with 19, so that the test crosses that limit. */
const FIRST = { code: 0, greeting: 'hello', page: 'page 0', pages: 19, migrations: 19 }
type Version = typeof FIRST

const toFiles = ({ code, greeting, page, pages, migrations }: Version, port: number): Files => ({
  ...notesFiles,
  ...staticFiles(pages, page),
  ...migrationFiles(migrations),
  'src/version.txt': `code ${code}`,
  '.env': `GREETING=${greeting}\nPORT=${port}\nSTATIC_PORT=${port + 1}\n`,
})

/** Every kind occurs at least four times. */
function shuffleKinds() {
  const random = seededRandom(SEED)
  return Array.from({ length: CHANGES }, (_, index) => ({
    kind: KINDS[index % KINDS.length],
    rank: random.next(),
  }))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ kind }) => kind)
}

test.skipIf(!canStartLab)(
  `a project keeps its data and serves its current code through ${CHANGES} changes`,
  { timeout: 3_600_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    await lab.lab('databases')
    await lab.lab('sqlite')
    const nodes = ['node1', 'node2']
    const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
    const onAllNodes = async (script: string) =>
      (await Promise.all(nodes.map((node) => sh(node, script)))).filter(Boolean).join('\n')

    const project = createProjectFolder('notes', {}, labTerminal(lab, [1, 2]))
    const repository = new TestRepository(project.folder)
    function write(folder: string, files: Files): void {
      for (const name of readdirSync(folder))
        if (name !== '.git') rmSync(join(folder, name), { recursive: true })
      writeNotesFiles(folder, files)
    }
    async function up(version: Version, broken: Files = {}) {
      write(project.folder, { ...toFiles(version, 8080), ...broken })
      repository.commit('Change')
      // The developer's own data must never reach the server.
      project.write({ 'db/notes.sqlite3': 'local' })
      return project.run('up')
    }
    /** Compose has no rollback, and stops a site whose migration fails. So it gets only the version that must be live. */
    const clone = createProjectFolder('clone', { 'compose.yaml': '' })
    async function composeUp(version: Version) {
      write(clone.folder, toFiles(version, 9080))
      const archive = execFileSync('tar', ['-cz', '-C', clone.folder, '.']).toString('base64')
      await sh(
        'node1',
        `mkdir -p /opt/peer; cd /opt/peer; rm -f static/* sql/*; echo ${archive} | base64 -d | tar -xz; docker compose up --build -d 2>&1`,
      )
    }

    const sites = [
      { port: 8080, database: 'com.docker.swarm.service.name=notes_db' },
      { port: 9080, database: 'com.docker.compose.service=db' },
    ]
    const request = (port: number, path: string) =>
      requestFromNodes(
        nodes.map((node) => lab.address(node)),
        port,
        path,
      )
    const query = (label: string, sql: string) =>
      onAllNodes(
        `for id in $(docker ps -q -f label=${label}); do docker exec $id psql -U postgres -tAc "${sql}"; done`,
      )
    const visit = async ({ port, database }: (typeof sites)[number], { pages }: Version) => ({
      code: await request(port, 'version.txt'),
      notes: await request(port, 'cgi-bin/notes'),
      page: await request(port + 1, '000.txt'),
      lastPage: await request(port + 1, `0${pages - 1}.txt`),
      rows: await query(database, "SELECT string_agg(text, ' ' ORDER BY text) FROM notes"),
      tables: await query(database, "SELECT count(*) FROM pg_tables WHERE tablename LIKE 'step_%'"),
    })

    const notes: string[] = []
    let tables = 0
    async function check(live: Version, step: string) {
      await composeUp(live)
      tables = Math.max(tables, live.migrations)
      const note = `note${String(notes.length).padStart(2, '0')}`
      notes.push(note)
      for (const site of sites) {
        // Compose does not wait for a server to listen.
        if (site.port === 9080) await expect.poll(() => request(site.port, 'version.txt')).not.toBe('')
        await request(site.port, `cgi-bin/notes?${note}`)
        await query(site.database, `INSERT INTO notes VALUES ('${note}')`)
        expect(await visit(site, live), `${step}, port ${site.port}`).toEqual({
          code: `code ${live.code}`,
          notes: [live.greeting, notes.join(' '), notes.join(' ')].join('\n'),
          page: live.page,
          lastPage: `0${live.pages - 1}`,
          rows: notes.join(' '),
          tables: String(tables),
        })
      }
    }

    const first = await up(FIRST)
    expect(first.code, first.out + first.err).toBe(0)
    await check(FIRST, 'the first deploy')
    /** The versions that went live, oldest first. */
    const releases = [FIRST]
    /** A rollback returns to the live version after a failed deploy, and after another rollback. */
    let [newest, staysLive] = [FIRST, false]
    for (const [index, kind] of shuffleKinds().entries()) {
      const number = index + 1
      const step = `seed ${SEED}, change ${number} (${kind})`
      const live = releases.at(-1) ?? FIRST
      const withCode = { ...newest, code: number }
      let result
      if (kind === 'rollback') {
        const target = staysLive ? live : releases.at(-2)
        result = await project.run('rollback notes')
        expect(result.code, `${step}\n${result.out}${result.err}`).toBe(target ? 0 : 1)
        if (target !== undefined && target !== live) releases.push(target)
        staysLive = target !== undefined
      } else if (kind === 'failed build' || kind === 'failed migration') {
        result = await up(
          withCode,
          kind === 'failed build' ? { 'src/broken': '' } : { 'sql/999.sql': `FAIL ${number};` },
        )
        expect(result.code, `${step}\n${result.out}${result.err}`).toBe(1)
        staysLive ||= kind === 'failed migration'
      } else {
        newest = {
          code: withCode,
          variable: { ...newest, greeting: `hello${number}` },
          static: { ...newest, page: `page ${number}`, pages: newest.pages + 1 },
          migration: { ...withCode, migrations: newest.migrations + 1 },
        }[kind ?? 'code']
        result = await up(newest)
        expect(result.code, `${step}\n${result.out}${result.err}`).toBe(0)
        expect(result.out + result.err, step).not.toContain('Warning')
        releases.push(newest)
        staysLive = false
      }
      await check(releases.at(-1) ?? FIRST, `${step}\n${result.out}${result.err}`)
    }

    expect((await up({ ...newest, code: 99 })).code).toBe(0)
    expect((await up({ ...newest, code: 99 })).out).toContain('No changes')
    for (const node of nodes)
      for (const folder of ['static', 'sql']) {
        const copies = await sh(node, `docker volume ls -q -f label=swarmdeck.folder=${folder} | wc -l`)
        expect(Number(copies), `the copies of ${folder} on ${node}`).toBeLessThanOrEqual(MAX_KEPT_VERSIONS)
      }
  },
)

test.skipIf(!canStartLab)(
  'a service that is not root can read its mounts and write to its data',
  async () => {
    const lab = await freshLab({ hosts: 1, managers: 1 })
    onTestFinished(() => lab.down())
    const project = createProjectFolder('user', {}, labTerminal(lab, [1]))
    new TestRepository(project.folder).commit('Start', {
      'compose.yaml': `services:
  web:
    build: .
    volumes: [./instance:/app/instance, ./static:/site:ro, ./drafts:/site/drafts, ./app.env:/app.env:ro]
`,
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY . /app\nUSER 1000\nCMD ["sleep", "1000"]\n',
      'instance/seed/rows.txt': 'seed\n',
      'app.env': 'APP_KEY=key\n',
      ...staticFiles(400, 'page\n'),
    })
    project.write({ 'instance/local.db': 'local' })
    const { code, out, err } = await project.run('up')
    expect(code, out + err).toBe(0)
    const script = `cd /app/instance; echo row >>seed/rows.txt; touch new seed/new
echo $(ls) $(cat seed/rows.txt /app.env /site/000.txt /site/399.txt)`
    const printed = await lab.exec('node1', 'sh', '-c', 'docker exec $(docker ps -q) sh -ec "$0"', script)
    expect(printed.trim()).toBe('new seed seed row APP_KEY=key page 399')
  },
)
