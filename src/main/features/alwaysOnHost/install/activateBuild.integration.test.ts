// @module-tag linux
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { NODE_VERSION } from '#core/platform/nodeVersions.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import {
  BUILD_DIR_PREFIX,
  DATA_DIR,
  INSTALL_DIR,
  UNIT_FILE,
  UPDATE_DIR,
} from '#core/platform/servicePaths.ts'
import { activateBuild } from './activateBuild.ts'
import { NODE_PATH } from './nodeRuntime.ts'

const signal = new AbortController().signal
const [OLD, NEW] = [`${BUILD_DIR_PREFIX}old`, `${BUILD_DIR_PREFIX}new`]
const DATABASE = `${DATA_DIR}/swarmdeck.db`

// The unit file holds only the build's folder, and /proc/7 exists while the service runs. Each file in /run/faults
// causes a failure.
const systemctl = `case $1 in
  is-active) [ -e /run/faults/earlierUpdate ] && rm /run/faults/earlierUpdate ;;
  show) if [ -e /run/faults/restarts ]; then echo 7 >>/run/pids; grep -c . /run/pids; else echo 7; fi ;;
  stop) [ ! -e /run/faults/stop ] && rm -rf /proc/7 ;;
  start) mkdir -p /proc/7 /proc/1; cp ${UNIT_FILE} /proc/7/cmdline; cp ${UNIT_FILE} /proc/1/cmdline ;;
  disable | daemon-reload | reset-failed) ;;
  *) refuse ;;
esac`
const node = `case $1 in
  -e) printf %s "$2" >/run/probe
      grep -qs build-old /proc/7/cmdline && [ ! -e /run/faults/oldSilent ] && exit
      grep -qs build-new /proc/7/cmdline && [ ! -e /run/faults/silent ] ;;
  ${NEW}/out/main/cli.js)
    echo ${NEW}/ >${UNIT_FILE}; mkdir -p ${DATA_DIR}; echo migrated >>${DATABASE}
    if [ -e /run/faults/oldProcess ]; then mkdir -p /proc/7; echo ${OLD}/ >/proc/7/cmdline; else systemctl start; fi
    [ ! -e /run/faults/install ] ;;
  *) refuse ;;
esac`

function createServer(...faults: string[]) {
  const host = createSandboxHost({
    systemctl,
    [NODE_PATH]: node,
    journalctl: '',
    seq: 'echo 1',
    'systemd-run': 'shift 4; "$@"',
  })
  host.write({
    [UNIT_FILE]: `${OLD}/\n`,
    '/proc/7/cmdline': `${OLD}/\n`,
    [DATABASE]: 'rules\n',
    [`${OLD}/`]: '',
    [`${NEW}/`]: '',
    ...Object.fromEntries(faults.map((fault) => [`/run/faults/${fault}`, ''])),
  })
  async function activate(): Promise<void> {
    const server = { host, shell: await host.shell(signal), name: 'server', lines: new ScriptLines('') }
    await activateBuild(server, NEW, { architecture: 'x64', hasNode: true, port: 7780, user: 'ops' }, signal)
  }
  const readState = () => ({
    unit: host.read(UNIT_FILE),
    running: host.read('/proc/7/cmdline'),
    data: host.read(DATABASE),
    hasOldBuild: host.exists(OLD),
  })
  return { host, activate, readState }
}

const unchanged = { unit: `${OLD}/\n`, running: `${OLD}/\n`, data: 'rules\n', hasOldBuild: true }

it('deletes the old build and the copy of the data once the new build responds', async () => {
  const { host, activate, readState } = createServer()
  await activate()
  expect(readState()).toMatchObject({ running: `${NEW}/\n`, data: 'rules\nmigrated\n' })
  expect(host.list(INSTALL_DIR)).toEqual(['build-new', `node-${NODE_VERSION}`])
  expect(host.exists(`${UPDATE_DIR}/previous`)).toBe(false)
  expect(host.run(`find ${UPDATE_DIR} -maxdepth 0 -perm /077`).stdout).toBe('')
  expect(host.calls()).toContain('sleep 10')

  const probe = (ok: boolean): unknown =>
    runInNewContext(host.read('/run/probe') ?? '', {
      fs: { readFileSync: () => 'token' },
      process: { argv: [], exit: (code: number) => code },
      fetch: async (_: string, { headers }: RequestInit) => ({
        ok: ok && JSON.stringify(headers).includes('Bearer token'),
      }),
      AbortSignal,
    })
  expect([await probe(true), await probe(false)]).toEqual([0, 1])
})

it('waits for an earlier update that is still running', async () => {
  const { host, activate } = createServer('earlierUpdate')
  await activate()
  expect(host.calls()[1]).toBe('sleep 1')
})

it.each(['install', 'silent', 'restarts', 'oldProcess'])(
  'restores the old build and its data after the fault “%s”',
  async (fault) => {
    const { host, activate, readState } = createServer(fault)
    host.write({ [`${UPDATE_DIR}/result`]: 'started\n' })
    await expect(activate()).rejects.toThrow('The previous build is running again')
    expect(readState()).toEqual(unchanged)
    expect(host.read(`${UPDATE_DIR}/failed-data/swarmdeck.db`)).toContain('migrated')
    expect(host.calls().filter((call) => call === 'systemctl stop swarmdeck')).toHaveLength(2)
  },
)

it('does not report a restored build as running unless it responds', async () => {
  await expect(createServer('silent', 'oldSilent').activate()).rejects.toThrow('is not running there')
})

it('does not take the result of an earlier update for its own', async () => {
  const { host, activate } = createServer()
  host.write({ [`${UPDATE_DIR}/result`]: 'started\n' })
  host.setProgram('systemd-run', '')
  await expect(activate()).rejects.toThrow('did not start')
})

it.each([
  ['the service does not stop', ['stop'], ''],
  ['the disk is full', [], 'exit 1'],
])('changes nothing if the data cannot be copied because %s', async (_, faults, sync) => {
  const { host, activate, readState } = createServer(...faults)
  host.setProgram('sync', sync)
  await expect(activate()).rejects.toThrow('could not be copied')
  expect(readState()).toEqual(unchanged)
  expect(host.exists(`${UPDATE_DIR}/previous`)).toBe(false)
})

it.each([
  ['is down', 'before the power loss'],
  ['responds', 'rules\n'],
])('after an interrupted update, restores the right data if the service %s', async (state, data) => {
  const { host, activate, readState } = createServer('silent')
  host.write({
    [`${UPDATE_DIR}/previous/data/swarmdeck.db`]: 'before the power loss',
    [`${UPDATE_DIR}/previous/unit`]: `${OLD}/\n`,
  })
  if (state === 'is down') host.remove('/proc/7')
  await expect(activate()).rejects.toThrow('running again')
  expect(readState()).toEqual({ ...unchanged, data })
})

it('keeps the copy of the data if it cannot be moved back', async () => {
  const { host, activate } = createServer('silent')
  host.run('cp /bin/mv /bin/real-mv')
  host.setProgram('mv', '[ "$1" != -T ] && real-mv "$@"')
  await expect(activate()).rejects.toThrow('is not running there')
  expect(host.read(`${UPDATE_DIR}/previous/data/swarmdeck.db`)).toBe('rules\n')
})

it('keeps a build that the restored unit still uses', async () => {
  const { host, activate } = createServer('install')
  host.write({ [UNIT_FILE]: `${NEW}/\n` })
  await expect(activate()).rejects.toThrow('running again')
  expect(host.exists(NEW)).toBe(true)
})

it('removes a first install that does not start, but keeps the data of an earlier one', async () => {
  const { host, activate, readState } = createServer('silent')
  host.remove(UNIT_FILE)
  await expect(activate()).rejects.toThrow('The service was removed again')
  expect(readState()).toMatchObject({ unit: null, running: null, data: 'rules\n' })
})
