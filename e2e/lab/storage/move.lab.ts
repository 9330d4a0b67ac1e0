// Moves services between two real nodes, with failures and crashes.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import {
  atStep,
  freshFolder,
  removeFolder,
  startLabInstance,
  type LabInstance,
} from '#testing/lab/isolatedLabApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'

const REGISTRY = 'registry.lab:5000'
const COPY_STEP = 1
const STOP_STEP = 2
const START_STEP = 4
const FILL = String.raw`cd /data; mkdir -p deep/empty; head -c 9000000 /dev/urandom >deep/large; ln deep/large hard
  for name in 'line\nbreak' 'latin\351' 'back\\slash' "it's"; do echo 1 >"$(printf "$name")"; done
  echo 1 >setuid; chown 3000000000:998 setuid; chmod 4750 setuid; ln -s /etc/passwd link; chown -h 5:6 link
  mkfifo fifo; mknod null c 1 3; chown 999:999 .; chmod 700 .; chmod 3775 deep`
const DESCRIBE = `cd /data; { find . -exec stat -c '%N %f %u:%g %h %t:%T' {} +; find . -type f -exec md5sum {} +; } | sort`

describe.skipIf(!canStartLab)('moving a service, on the lab', { timeout: 600_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''
  let service = ''
  const docker = async (node: string, ...args: string[]): Promise<string> =>
    (await lab.exec(node, 'docker', ...args)).trim()
  const inTask = async (node: string, ...command: string[]): Promise<string> =>
    docker(node, 'exec', await docker(node, 'ps', '-q', '--filter', `name=^${service}.1`), ...command)
  const volumesOn = (node: string) => docker(node, 'volume', 'ls', '-q', '--filter', `name=${service}`)
  const inspect = (field: string) =>
    docker('node1', 'service', 'inspect', '-f', `{{.Spec.${field}}}`, service)
  const moveTo = (node: string) => ({ kind: 'service.move', service, node }) as const

  async function startSwarmdeck(): Promise<void> {
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    await swarmdeck.app.handlers.services.list({ connectionId: connection }, swarmdeck.context)
  }
  async function create(name: string, target: string, ...rest: string[]): Promise<void> {
    service = name
    const flags = `--constraint node.hostname==node1 --mount source=${name},target=${target} --update-monitor 3s --restart-delay 100ms`
    await docker('node1', 'service', 'create', '--name', name, ...flags.split(' '), ...rest)
  }
  /**
   * Creates a service and fills its volume with files. If `script` does not handle SIGTERM, the service takes
   * the whole grace period to stop.
   */
  async function createWithFiles(name: string, script = ':', grace = '1s'): Promise<string> {
    await create(
      name,
      '/data',
      '--stop-grace-period',
      grace,
      '--no-healthcheck',
      '-e',
      'NODE={{.Node.Hostname}}',
      `${REGISTRY}/web:1.0`,
      'sh',
      '-c',
      `${script}; sleep 100000 & wait`,
    )
    await inTask('node1', 'sh', '-ec', FILL)
    return inTask('node1', 'sh', '-c', DESCRIBE)
  }
  async function move(node: string, state = 'converged') {
    const operation = await swarmdeck.runToEnd(connection, moveTo(node), 400_000)
    expect(operation.state, formatOperation(operation)).toBe(state)
    return operation
  }
  const expectRunning = (node: string, files: string) =>
    eventually(async () => {
      expect(await inTask(node, 'sh', '-c', DESCRIBE)).toBe(files)
      for (const each of ['node1', 'node2'])
        expect(await docker(each, 'ps', '-aq', '--filter', 'name=swarmdeck-move')).toBe('')
    })
  async function expectNoLogin(): Promise<void> {
    const list = 'ls /tmp | cat - ~/.ssh/authorized_keys'
    for (const node of ['node1', 'node2'])
      expect(await lab.exec(node, 'sh', '-c', list)).not.toContain('swarmdeck-transfer')
  }
  async function expectReverted(files: string, details = ''): Promise<void> {
    await eventually(async () => expect(await volumesOn('node2'), details).toBe(''))
    await expectRunning('node1', files)
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    await startSwarmdeck()
  })
  afterEach(() => docker('node1', 'service', 'rm', service))
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('keeps owners, modes, links and the last write, and can move back', { tags: 'data' }, async () => {
    await createWithFiles(
      'files',
      `trap 'echo $NODE | dd of=/data/hard bs=1 seek=2000000 conv=notrunc; exit' TERM`,
      '30s',
    )
    const describeOld = (node: string, volume = 'files') =>
      docker(
        node,
        'run',
        '--rm',
        '--network=none',
        '-v',
        `${volume}:/data`,
        `${REGISTRY}/web:1.0`,
        'sh',
        '-c',
        DESCRIBE,
      )
    const { handlers } = swarmdeck.app
    const action = { ...moveTo('node2'), stackFile: false }
    await eventually(async () => {
      const { copy } = await handlers.actions.preview({ connectionId: connection, action }, swarmdeck.context)
      expect(copy?.route).toBe('direct')
      expect((copy?.bytes ?? 0) / 1e6).toBeCloseTo(9, 0)
    })
    const { steps } = await move('node2')
    expect(steps[COPY_STEP]?.detail).toContain('directly from node1 to node2')
    await expectNoLogin()
    const first = await describeOld('node1')
    await expectRunning('node2', first)

    const { detail } = await move('node1')
    const second = await describeOld('node2')
    expect(second).not.toBe(first)
    await expectRunning('node1', second)
    expect(await inspect('TaskTemplate.ContainerSpec.Mounts')).toMatch(/ files \/data /)
    const [, setAside = ''] = /had in files is in (files-before-[\d-]+)/.exec(detail) ?? []
    expect((await volumesOn('node1')).split('\n')).toEqual(['files', setAside])
    expect(await describeOld('node1', setAside)).toBe(first)

    const task = await docker('node1', 'ps', '-q', '--filter', 'name=^files.1')
    await docker('node1', 'service', 'rollback', service)
    expect(await docker('node1', 'ps', '-q', '--filter', 'name=^files.1')).toBe(task)
  })

  it('relays the data if the nodes lose their SSH connection, or have none', async () => {
    const write = 'head -c 5000000 /dev/urandom >large; md5sum large >$NODE.md5'
    await createWithFiles(
      'relayed',
      `cd /data; trap 'until rm go; do sleep 1; done; ${write}; exit' TERM`,
      '5m',
    )
    const rule = 'OUTPUT -p tcp --dport 22 -j REJECT'
    const onBoth = (script: string) =>
      Promise.all(['node1', 'node2'].map((node) => lab.exec(node, 'sh', '-ec', script)))
    const running = await swarmdeck.until(
      await swarmdeck.run(connection, moveTo('node2')),
      (now) => atStep(/^Stop/)(now) && now.detail.includes('exit'),
    )
    await onBoth(`iptables -I ${rule}`)
    onTestFinished(async () => void (await onBoth(`iptables -D ${rule}`)))
    await lab.exec('node2', 'sh', '-c', 'ssh -S /tmp/swarmdeck-transfer-*.sock -O exit source')
    await inTask('node1', 'touch', '/data/go')
    const ended = await swarmdeck.until(running, ({ state }) => state !== 'running')
    expect(ended.state, formatOperation(ended)).toBe('converged')
    await inTask('node2', 'sh', '-ec', 'cd /data; md5sum -c node1.md5; touch go')

    const { steps } = await move('node1')
    expect(steps[COPY_STEP]?.detail).toContain('through Swarmdeck, because node1 cannot reach')
    await inTask('node1', 'sh', '-ec', 'cd /data; md5sum -c node2.md5; touch go')
    await expectNoLogin()
  })

  it('copies an app’s image to the new node if the image is not in a registry', async () => {
    service = 'shop'
    const repository = labRepository(service, () => ({
      ...swarmdeck,
      runToEnd: (action) => swarmdeck.runToEnd(connection, action, 400_000),
    }))
    onTestFinished(repository.remove)
    repository.write('first')
    await repository.deploy({ buildOn: 'node1', volumes: [{ name: service, path: '/data' }] })
    await docker('node2', 'rmi', await inspect('TaskTemplate.ContainerSpec.Image'))
    await inTask('node1', 'sh', '-c', 'echo saved >/data/file')
    await move('node2')
    repository.write('second')
    await repository.deploy()
    await eventually(async () =>
      expect(await inTask('node2', 'cat', '/data/file', '/www/page.txt')).toBe('saved\nsecond'),
    )
  })

  it('does not wait for the container of a task that Swarm skipped', async () => {
    const files = await createWithFiles('skipped', ':', '8s')
    const listCreated = () =>
      docker('node1', 'ps', '-q', '--filter', 'status=created', '--filter', 'name=^skipped')
    const update = () => docker('node1', 'service', 'update', '--detach', '--force', service)
    const listRunning = () => docker('node1', 'ps', '-q', '--filter', 'name=^skipped')
    const first = await listRunning()
    await update()
    await eventually(async () => expect(await listCreated()).not.toBe(''))
    await update()
    await eventually(async () => {
      expect(['', first]).not.toContain(await listRunning())
      expect(await docker('node1', 'service', 'inspect', '-f', '{{.UpdateStatus.State}}', service)).not.toBe(
        'updating',
      )
    })
    expect(await listCreated()).not.toBe('')
    await move('node2')
    await expectRunning('node2', files)
  })

  it('stops nothing if the new node has too little space', async () => {
    const files = await createWithFiles('full')
    const path = `${await docker('node2', 'info', '-f', '{{.DockerRootDir}}')}/volumes`
    await lab.exec('node2', 'mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', path)
    onTestFinished(async () => void (await lab.exec('node2', 'umount', '-l', path)))
    const { steps } = await move('node2', 'failed')
    expect(steps[0]?.detail).toContain('node2 has only')
    await expectReverted(files)
  })

  it('returns to the old node if the service does not start', async () => {
    const files = await createWithFiles('fails', '[ $NODE = node1 ] || exit 1')
    const operation = await move('node2', 'failed')
    await expectReverted(files, formatOperation(operation))
  })

  it('keeps data that a failing service wrote on the new node', async () => {
    await createWithFiles('writes', '[ $NODE = node1 ] || { echo new >/data/new; exit 1; }')
    expect((await move('node2', 'failed')).error?.hint).toContain('may have newer data')
    await move('node1')
    expect(await inTask('node1', 'cat', '/data/new')).toBe('new')
  })

  it('restarts an unconstrained service on its old node after a failed copy, a cancel or a quit', async () => {
    const files = await createWithFiles('stops', ':', '8s')
    await docker('node1', 'service', 'update', '--constraint-rm', 'node.hostname==node1', service)
    const runUntilStopping = async () =>
      swarmdeck.until(
        await swarmdeck.run(connection, moveTo('node2')),
        (now) => atStep(/^Stop/)(now) && now.detail.includes('exit'),
      )
    const failing = await runUntilStopping()
    await lab.exec('node2', 'sh', '-c', 'docker kill $(docker ps -q --filter name=swarmdeck-move)')
    await swarmdeck.until(failing, ({ state }) => state === 'failed')
    await expectReverted(files)

    await swarmdeck.stop(await runUntilStopping())
    await expectReverted(files)

    await runUntilStopping()
    expect(await swarmdeck.close()).toEqual({ unfinished: [] })
    await expectReverted(files)
    expect(await inspect('TaskTemplate.Placement.Constraints')).toBe('[]')
    await expectNoLogin()
    await startSwarmdeck()
  })

  it('reverts a move after SIGKILL during the stop, and completes it after SIGKILL during the start', async () => {
    const files = await createWithFiles('killed', ':', '8s')
    async function crash(step: number, replicas: string): Promise<void> {
      await swarmdeck.close()
      await killDuringStep(lab, folder, moveTo('node2'), step, () =>
        eventually(async () => expect(await inspect('Mode.Replicated.Replicas')).toBe(replicas)),
      )
      await startSwarmdeck()
    }
    await crash(STOP_STEP, '0')
    await eventually(async () => expect(await inspect('Mode.Replicated.Replicas')).toBe('1'))
    await expectReverted(files)
    await crash(START_STEP, '1')
    await expectRunning('node2', files)
  })

  it('loses no committed PostgreSQL rows under constant writes', { timeout: 1_200_000 }, async () => {
    await lab.lab('databases')
    await create(
      'db',
      '/var/lib/postgresql/data',
      '-e',
      'POSTGRES_PASSWORD=secret',
      `${REGISTRY}/postgres:15`,
    )
    const psql = 'PGPASSWORD=secret psql -h 127.0.0.1 -U postgres -qAt -v ON_ERROR_STOP=1'
    const sql = (node: string, query: string) => inTask(node, 'sh', '-c', `${psql} -c "${query}"`)
    await eventually(
      async () => void (await sql('node1', 'CREATE TABLE events (id serial PRIMARY KEY, body text)')),
    )
    const insert = "INSERT INTO events (body) VALUES (repeat('x', 1000)) RETURNING id;"
    const write = `while echo "${insert}"; do sleep 0.01; done | ${psql}`
    const writer = lab.exec(
      'node1',
      'sh',
      '-c',
      'docker exec $(docker ps -q --filter name=^db.1) sh -c "$1" 2>/dev/null | tail -n 1',
      'sh',
      write,
    )
    await move('node2')
    const acknowledged = Number(await writer)
    expect(acknowledged).toBeGreaterThan(0)
    await eventually(async () =>
      expect(Number(await sql('node2', `SELECT count(*) FROM events WHERE id <= ${acknowledged}`))).toBe(
        acknowledged,
      ),
    )
  })
})
