// Takes a project through random changes with `swarmdeck up`, beside the same project under Compose.
// SEED selects another sequence.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { seededRandom } from '../../../src/demo/random.ts'
import {
  migrationFiles,
  notesFiles,
  requestFromNodes,
  staticFiles,
  writeNotesFiles,
} from '#testing/compose/notesProject.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import { libraryFiles, siteFiles } from '#testing/compose/siteProject.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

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

/** The kinds occur about equally often. */
function shuffleKinds<Kind>(kinds: readonly Kind[]) {
  const random = seededRandom(SEED)
  return Array.from({ length: CHANGES }, (_, index) => ({
    kind: kinds[index % kinds.length],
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
    for (const [index, kind] of shuffleKinds(KINDS).entries()) {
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
        expect(result.out + result.err, step).not.toMatch(/Warning: (?!.*ip_vs)/)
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

const SITE_KINDS = [
  'edit',
  'delete',
  'rename',
  'variable',
  'conflict',
  'killed helper',
  'killed command',
  'rollback',
  'move',
  'restore',
  'failed migration',
  'free space',
] as const
/** The migration's log is in the volume, but the site does not list it. */
const MIGRATION = 'echo run >>/site/cgi-bin/runs; [ ! -e /site/broken ]\n'

test.skipIf(!canStartLab)(
  `a mounted folder follows its commits like a clone, through ${CHANGES} changes`,
  { timeout: 3_600_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    const nodes = ['node1', 'node2']
    const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
    const send = (input: Buffer, path: string) =>
      execFileSync(join(import.meta.dirname, '../lab.sh'), ['exec', 'node1', 'sh', '-c', `cat >${path}`], {
        input,
        env: { ...process.env, LAB: lab.folder },
      })
    const terminal = labTerminal(lab, [1, 2])
    const project = createProjectFolder(
      'site',
      { ...siteFiles('${PORT:-8080}'), ...libraryFiles(600, 'lib'), 'www/migrate.sh': MIGRATION },
      terminal,
    )
    const colleague = createProjectFolder('site', siteFiles('8080'), terminal)
    const repository = new TestRepository(project.folder)
    chmodSync(join(project.folder, 'www/cgi-bin/site'), 0o755)
    const pages = (number: number) => ({ [`www/pages/${number}/page.html`]: `page ${number}\n` })
    let commit = repository.commit('Start', pages(0))
    project.write({ 'www/uploads/local.txt': 'only on the laptop' })

    const keys = nodes.map((node) => ({
      host: lab.address(node),
      port: 22,
      key: readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
        .split(' ', 2)
        .join(' '),
    }))
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => keys,
    )
    const storage = await openDestination('disk')
    onTestFinished(async () => void (await Promise.all([app.close(), storage.close()])))
    await storage.addTo(app)
    async function succeed(action: ActionInput) {
      const operation = await app.runToEnd(action, 200_000)
      expect(operation.state, `${operation.error?.message}\n${formatOperation(operation)}`).toBe('converged')
    }

    // The hosts have no Git, so the clone gets this computer's.
    send(
      readFileSync(execFileSync('sh', ['-c', 'command -v git'], { encoding: 'utf8' }).trim()),
      '/usr/local/bin/git',
    )
    await sh(
      'node1',
      'chmod +x /usr/local/bin/git; git config --global safe.directory /opt/peer; git init -q /opt/peer',
    )
    const inClone = (script: string) => sh('node1', `cd /opt/peer; ${script}`)
    const pull = () => {
      send(
        execFileSync('git', ['-C', project.folder, 'bundle', 'create', '-q', '-', 'main']),
        '/opt/site.bundle',
      )
      return 'git checkout -q -B live; git pull -q --ff-only /opt/site.bundle main'
    }
    const request = (port: number, query = '') =>
      requestFromNodes(
        nodes.map((node) => lab.address(node)),
        port,
        `cgi-bin/site?${query}`,
      )
    const onBothSites = (query: string) => Promise.all([8080, 9080].map((port) => request(port, query)))

    const findNode = () =>
      sh('node1', 'docker service ps site_web -f desired-state=running --format {{.Node}}')
    const listLive = async () => {
      const { out } = await colleague.run('status site --json')
      const revisions: StackRevision[] = JSON.parse(out).revisions
      return revisions.map((each) => `${each.live} ${each.commit}`)
    }

    let [uploads, conflicts, migrations] = [0, 0, 0]
    async function check(step: string) {
      const [ours, expected] = await onBothSites(`upload=${uploads++}.txt`)
      expect(ours, step).toBe(expected)
      expect(ours?.match(/uploads\/\d/g), step).toHaveLength(uploads)
      expect(await listLive(), step).toEqual([`all ${await inClone('git rev-parse HEAD')}`])
      expect(await countMigrations(), step).toBe(migrations)
    }
    const countMigrations = async () =>
      Number(await sh(await findNode(), 'wc -l </var/lib/docker/volumes/site_www/_data/cgi-bin/runs'))
    /** Git's refusal to overwrite a changed file shows which deploys must be refused. */
    async function deploy(step: string, run: (flags: string) => ReturnType<typeof project.run>, git: string) {
      const refusal = await inClone(`{ ${git}; } 2>&1 || true`)
      const files = [...refusal.matchAll(/^\t(www\/.*)/gm)].map(([, path = '']) => path)
      let result = await run(files.length > 0 ? ' --yes' : '')
      if (files.length > 0) {
        expect(result.code, `${step}\n${result.out}${result.err}`).toBe(1)
        const flag = conflicts++ % 2 === 0 ? '--replace-file' : '--keep-file'
        for (const file of files) expect(result.err, step).toContain(`${flag} ${file}`)
        result = await run(files.map((file) => ` ${flag} ${file}`).join(''))
        const restore = flag === '--keep-file' ? 'tar -xf /opt/kept.tar' : ''
        await inClone(`tar -cf /opt/kept.tar ${files.join(' ')}; rm ${files.join(' ')}; ${git}; ${restore}`)
      }
      expect(result.code, `${step}\n${result.out}${result.err}`).toBe(0)
      expect(result.out + result.err, step).not.toMatch(/Warning: (?!.*ip_vs|A rollback does not run)/)
      await inClone('chown -R 1000:1000 www; PORT=9080 docker compose up -d 2>&1')
      await expect.poll(() => request(9080)).not.toBe('')
      if (conflicts % 2 === 1 && files.length > 0)
        expect(
          await sh(await findNode(), 'cat /var/lib/docker/volumes/site_www_replaced/_data/*/index.html'),
        ).toContain('edited by the app')
      await check(`${step}\n${result.out}${result.err}`)
    }
    const releases: string[] = []
    async function up(step: string, ...args: string[]) {
      if (releases.at(-1) !== commit) migrations += 1
      await deploy(step, (flags) => project.run([...`up${flags}`.split(' '), ...args]), pull())
      if (releases.at(-1) !== commit) releases.push(commit)
    }
    const change = (files: Readonly<Record<string, string | null>>) =>
      (commit = repository.commit('Change', files))
    await up('the first deploy', '--before', 'web=sh /site/migrate.sh')

    /** A rollback returns to the live version after a failed deploy, and after another rollback. */
    let [page, staysLive] = [0, false]
    for (const [index, kind] of shuffleKinds(SITE_KINDS).entries()) {
      const number = index + 1
      const step = `seed ${SEED}, change ${number} (${kind})`
      const indexPage = { 'www/index.html': `index ${number}\n` }
      const oldPage = `www/pages/${page}/page.html`
      if (kind === 'rollback' && (staysLive || releases.length > 1)) {
        const target = releases.at(staysLive ? -1 : -2) ?? ''
        await deploy(step, (flags) => colleague.run(`rollback${flags}`), `git checkout -q ${target}`)
        if (!staysLive) releases.push(target)
        staysLive = true
        continue
      }
      if (kind === 'move' || kind === 'free space') {
        const node = (await findNode()) === 'node1' ? 'node2' : 'node1'
        const everything = { volumes: true, typedName: 'volumes', uncertain: true, keepHours: 0 }
        await succeed(
          kind === 'move'
            ? { kind: 'service.move', service: 'site_web', node }
            : { kind: 'image.prune', nodes: ['*'], ...everything },
        )
        await check(step)
        continue
      }
      if (kind === 'failed migration') {
        await onBothSites('edit=index.html')
        const text = readFileSync(join(project.folder, oldPage), 'utf8')
        change({
          ...indexPage,
          [oldPage]: null,
          'www/lib/2/2.php': `broken ${number}\n`,
          'www/broken': 'yes\n',
        })
        const { code, out, err } = await project.run('up --replace-file www/index.html')
        expect([code, err], `${step}\n${out}`).toEqual([
          1,
          expect.stringContaining('The previous files of www are back'),
        ])
        migrations += 1
        await check(`${step}\n${out}${err}`)
        change({ [oldPage]: text, 'www/broken': null })
        staysLive = true
        continue
      }
      if (kind === 'delete' || kind === 'rename') {
        const text = readFileSync(join(project.folder, oldPage), 'utf8')
        page = number
        change({
          [oldPage]: null,
          ...(kind === 'rename' ? { [`www/pages/${page}/page.html`]: text } : pages(page)),
        })
      } else if (kind === 'variable') change({ '.env': `GREETING=hello${number}\n` })
      else if (kind === 'conflict') {
        await onBothSites('edit=index.html')
        change(indexPage)
      } else if (kind === 'killed helper' || kind === 'killed command') {
        // The first deploy settles any conflict, so that the next one gets as far as the update.
        change(indexPage)
        await up(step)
        change(libraryFiles(600, `unfinished ${number}`))
        const command = spawn(
          process.execPath,
          [join(import.meta.dirname, '../../../src/cli/index.ts'), 'up'],
          {
            cwd: project.folder,
            env: { ...terminal.env, HOME: terminal.homeDir, PATH: process.env['PATH'] },
            stdio: 'ignore',
          },
        )
        const exit = once(command, 'exit')
        const node = await findNode()
        await sh(
          node,
          `timeout 120 sh -c 'until grep -qs "unfinished ${number}" /var/lib/docker/volumes/site_www/_data/lib/0/0.php /var/lib/docker/volumes/site_www/_data/lib/10/10.php; do sleep 0.02; done'
          ${kind === 'killed helper' ? 'docker kill swarmdeck-move-files-site_www' : ''}`,
        )
        if (kind === 'killed command') command.kill('SIGKILL')
        expect((await exit)[0], step).not.toBe(0)
        if (kind === 'killed helper') await check(step)
        else {
          const { out } = await project.run('status site')
          expect(out, step).toMatch(new RegExp(`: updating.*is partly live: ${commit.slice(0, 7)}`, 's'))
          // The deploy counts as running until its lock expires.
          await expect
            .poll(() => project.run('status site'), { timeout: 120_000, interval: 5000 })
            .toMatchObject({ code: 1, out: expect.stringContaining('site serves files of revision') })
        }
        // The next commit undoes the changes that the volume got only in part.
        change({ ...libraryFiles(600, 'lib'), [`www/lib/after-${number}.php`]: 'new\n' })
      } else if (kind === 'restore') {
        await succeed({ kind: 'backup.create', sources: [], stack: 'site', destination: 'disk' })
        const copy = (await storage.listBackups('site_www')).at(-1)?.path ?? ''
        const saved = migrations
        page = number
        change({ [oldPage]: null, ...pages(page), 'www/lib/1/1.php': `changed ${number}\n` })
        await up(step)
        await succeed({
          kind: 'backup.restore',
          destination: 'disk',
          copy,
          name: 'site_www',
          into: { kind: 'inPlace' },
        })
        expect(await countMigrations(), step).toBe(saved)
        // The next deploy brings back the newer code, so it runs that code's migration.
        migrations = saved + 1
        // The backup lacks the last upload.
        await inClone(`rm www/uploads/${--uploads}.txt`)
      } else change(indexPage)
      await up(step)
      staysLive = false
    }

    change({ 'www/last.html': 'last\n' })
    await up('the last change')
    expect((await project.run('up')).out).toContain('No changes')
    const onAllNodes = async (script: string) =>
      (await Promise.all(nodes.map((node) => sh(node, script)))).join('\n')
    const snapshots = (await onAllNodes('docker volume ls -q -f name=site_www_files_'))
      .split('\n')
      .filter(Boolean)
    expect(new Set(snapshots).size).toBeLessThanOrEqual(MAX_KEPT_VERSIONS)
    expect((await onAllNodes('docker ps -aq -f name=swarmdeck-')).trim()).toBe('')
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
