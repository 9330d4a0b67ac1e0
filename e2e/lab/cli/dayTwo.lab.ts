// Uses the built command from a shell, as the owner of a project does after the first deploy.
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { ensureBuilt } from '../../../scripts/ensureBuilt.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const swarmdeck = shellLine([process.execPath, join(import.meta.dirname, '../../../out/main/cli.js')])
const postgres = 'registry.lab:5000/postgres:15'
const files = {
  'compose.yaml': `services:
  db:
    image: ${postgres}
    environment: [POSTGRES_PASSWORD=secret, PGUSER=postgres]
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s }
    deploy: { placement: { constraints: [node.role==worker] } }
  web:
    build: .
    restart: always
    stop_grace_period: 1s
    environment: [PGHOST=db, PGUSER=postgres, PGPASSWORD=secret]
    deploy: { endpoint_mode: dnsrr }
    depends_on: { db: { condition: service_healthy } }
volumes:
  data:`,
  Dockerfile: `FROM ${postgres}\nCOPY manage version /\nENTRYPOINT ["sh", "/manage"]\nCMD ["serve"]`,
  manage: `case $1 in
serve) while :; do echo "serving $(cat /version)"; sleep 0.2; done ;;
createsuperuser) read -r key; psql -qc "CREATE TABLE users AS SELECT '$2' AS name, '$key'::bytea AS key" ;;
esac`,
  version: 'one',
}

test.skipIf(!canStartLab)('a project is used, removed and deployed again', { timeout: 900_000 }, async () => {
  await ensureBuilt()
  const lab = await freshLab({ hosts: 2, managers: 1 })
  onTestFinished(() => lab.down())
  await lab.lab('databases')
  const { homeDir, env } = labTerminal(lab, [1, 2])
  const project = createProjectFolder('shop', files)
  function start(script: string) {
    const child = spawn('bash', ['-o', 'pipefail', '-ec', script.replaceAll('swarmdeck', swarmdeck)], {
      cwd: project.folder,
      env: { PATH: process.env['PATH'], TERM: 'xterm', HOME: homeDir, ...env },
    })
    onTestFinished(() => void child.kill())
    const output = { out: '', err: '' }
    child.stdout.on('data', (bytes) => (output.out += String(bytes)))
    child.stderr.on('data', (bytes) => (output.err += String(bytes)))
    const waitFor = (text: string | RegExp) => vi.waitFor(() => expect(output.out).toMatch(text), 60_000)
    return { child, output, waitFor, ended: once(child, 'close').then(() => child.exitCode) }
  }
  async function run(script: string): Promise<string> {
    const { child, output, ended } = start(script)
    child.stdin.end()
    expect(await ended, output.err).toBe(0)
    return output.out
  }
  const key = `\\x${randomBytes(2000).toString('hex')}`
  const readUsers = () => run("swarmdeck exec db psql -Atc 'TABLE users'")

  await run('swarmdeck up')
  expect(await run('swarmdeck ps')).toMatch(/^db +running 1\/1 +node2 /m)
  await run(`printf '%s\\n' '${key}' | swarmdeck run web createsuperuser ada`)
  expect(await readUsers()).toBe(`ada|${key}\n`)

  await run('swarmdeck exec -T db pg_dump -Fc postgres >../dump')
  await run("swarmdeck exec db psql -c 'DROP TABLE users'")
  await run('swarmdeck exec -T db pg_restore -d postgres <../dump')
  expect(await readUsers()).toBe(`ada|${key}\n`)

  const shell = start('script -qec "swarmdeck exec db sh" /dev/null')
  await shell.waitFor(/[#$] $/)
  shell.child.stdin.write('test -t 0 && echo $((6 * 7)); exit 7\n')
  await shell.waitFor('42\r\n')
  expect(await shell.ended).toBe(7)

  expect(await run('swarmdeck logs -f web 2>&1 | head -n 1')).toBe('web.1 | serving one\n')
  const logs = start('exec swarmdeck logs -f --tail 0 web')
  await logs.waitFor('serving one')
  project.write({ version: 'two' })
  await run('swarmdeck up')
  await logs.waitFor('web.1 | serving two')
  logs.child.kill('SIGINT')
  expect([await logs.ended, logs.output.err]).toEqual([130, ''])

  await run('swarmdeck down')
  expect(await lab.exec('node1', 'docker', 'service', 'ls', '-q')).toBe('')
  await run('swarmdeck up')
  expect(await readUsers()).toBe(`ada|${key}\n`)
  await run('swarmdeck down -v --yes')
  expect(await lab.exec('node2', 'docker', 'volume', 'ls', '-q')).not.toContain('shop_data')
})
