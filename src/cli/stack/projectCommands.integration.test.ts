// `ps`, `logs`, `down`, `history` and `rollback` in a project's folder, on a simulated swarm.
import Docker from 'dockerode'
import { Writable } from 'node:stream'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const compose = (tag = '1.27', more = '') => `services:
  web: { image: "nginx:${tag}", restart: always, ports: ["8080:80"], deploy: { replicas: 2 } }
  db: { image: "postgres:17", environment: [POSTGRES_PASSWORD], volumes: [data:/var/lib/postgresql/data] }
  ${more}
volumes: { data: {} }`

async function start(files: Files = {}) {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const terminal = { env: { DOCKER_HOST: `unix://${demo.socketPath}` } }
  const all = { 'compose.yaml': compose(), '.env': 'POSTGRES_PASSWORD=from-the-file', ...files }
  const project = createProjectFolder('shop', all, terminal)
  async function run(code: number, ...args: Parameters<typeof project.run>) {
    const { out, err, ...result } = await project.run(...args)
    expect(result.code, out + err).toBe(code)
    return out + err
  }
  await run(0, 'up')
  const elsewhere = { cwd: createProjectFolder('empty', { file: '' }).folder }
  return { run, write: project.write, elsewhere, docker: new Docker({ socketPath: demo.socketPath }) }
}

test('ps lists the services of the project, or of the stack that -p names', async () => {
  const { run, write, elsewhere } = await start()
  const table = await run(0, 'ps')
  expect(table).toMatch(/^SERVICE +STATE +NODE +VERSION +ADDRESS\n/)
  expect(table).toMatch(/^web +running 2\/2 +\S+ +nginx:1.27 +http:\/\/\S+:8080$/m)
  expect(await run(0, '-p shop ps', elsewhere)).toBe(table)
  expect(await run(0, 'ps --services db')).toBe('db\n')
  expect(await run(1, 'ps wob')).toMatch(/no service wob[^]*db and web/)
  expect(await run(1, 'ps', elsewhere)).toContain('name the stack with -p')
  write({
    'compose.yaml': 'name: ${NAME}\nservices: { web: { env_file: missing, oops: 1 } }',
    '.env': 'NAME=shop',
  })
  expect(await run(0, 'ps')).toBe(table)
  write({ '.env': 'NAME=other' })
  expect(await run(1, 'ps')).toContain('other')
})

test('logs prefixes each line with its task', async () => {
  const { run } = await start()
  const listPrefixes = async (line: string) => [...new Set((await run(0, line)).match(/^\S+/gm))].toSorted()
  await vi.waitFor(async () => expect(await listPrefixes('logs')).toEqual(['db.1', 'web.1', 'web.2']))
  expect(await listPrefixes('logs --index 2 web')).toEqual(['web.2'])
  expect(await run(0, 'logs -n 1 -t --no-log-prefix db')).toMatch(/^\d{4}-\S+Z .*\n$/)
  expect(await run(0, 'logs --since 2999-01-01')).toBe('')
})

test('logs -f follows a deploy, and ends at Ctrl+C or a closed pipe', async () => {
  const { run, write } = await start()
  const interrupt = new AbortController()
  let output = ''
  const following = run(130, 'logs -f', { interrupt: interrupt.signal, onOutput: (text) => (output += text) })
  await vi.waitFor(() => expect(output).toContain('web.1'), 20_000)
  write({ 'compose.yaml': compose('1.27', 'added: { image: "nginx:1.27", restart: always }') })
  await run(0, 'up')
  await vi.waitFor(() => expect(output).toMatch(/^added\.1 +\| /m), 20_000)
  interrupt.abort()
  await following
  const closed = new Writable({ write: (_, __, done) => done(new Error('EPIPE')) }).on('error', () => {})
  expect(await run(0, 'logs -f', { stdout: closed })).toBe('')
})

test('history and rollback need no stack name', async () => {
  const { run, write } = await start()
  write({ 'compose.yaml': compose('1.28') })
  await run(0, 'up')
  expect(await run(0, 'history')).toBe(await run(0, 'history shop'))
  expect(await run(0, 'rollback')).toContain('Rollback to revision 1')
  expect(await run(0, 'rollback')).toMatch(/Rollback to revision 1[^]*No changes[^]*already rolled back/)
  expect(await run(0, 'rollback 2')).toContain('Rollback to revision 2')
  expect(await run(0, 'rollback -p shop 1')).toContain('Rollback to revision 1')
  expect(await run(0, 'status')).toMatch(/^Swarm on/)

  // If a stack has a number as its name, the argument still names that stack.
  for (const tag of ['1.27', '1.28']) {
    write({ 'two.yml': `services: { web: { image: "nginx:${tag}" } }` })
    await run(0, 'deploy -c two.yml 2')
  }
  expect(await run(0, 'rollback 2')).toContain('Stack 2 on')
})

test('down keeps the volumes, and asks before it deletes them', async () => {
  const { run, docker } = await start()
  const listVolumes = async () => (await docker.listVolumes()).Volumes.map(({ Name }) => Name)
  const confirm = vi.fn(async () => false)
  expect(await run(0, 'down -v --dry-run')).toContain('shop_data on')
  expect(await run(1, 'down -v')).toMatch(/permanently delete shop_data[^]*--yes/)
  await run(1, 'down -v', { confirm })
  expect([confirm.mock.calls.length, (await docker.listServices()).length]).toEqual([1, 2])

  expect(await run(0, 'down', { confirm })).toContain('shop was removed')
  expect([confirm.mock.calls.length, await docker.listServices()]).toEqual([1, []])
  expect(await listVolumes()).toContain('shop_data')
  expect(await run(0, 'down')).toContain('There is no stack shop')
  await run(0, 'down -v', { confirm: async () => true })
  expect(await listVolumes()).not.toContain('shop_data')
})

test('down -v keeps the volumes of mounted folders, and names them', async () => {
  const { run, write, docker } = await start()
  write({
    'compose.yaml': compose('1.27', 'app: { image: "nginx:1.27", restart: always, volumes: [./pics:/up] }'),
  })
  // A local Engine would mount the folder itself.
  await run(0, 'up --choose services.app.volumes./up=local')
  for (const _ of ['with the stack', 'after its removal']) {
    expect(await run(0, 'down -v --yes')).toMatch(/Keeping .*shop_pics on \S+ \(pics\)/)
    const names = (await docker.listVolumes()).Volumes.map(({ Name }) => Name)
    expect([names.includes('shop_pics'), names.includes('shop_data')]).toEqual([true, false])
  }
})

test('down -v removes a stack that has only its network left', async () => {
  const { run, docker } = await start()
  await docker.listVolumes()
  for (const { ID } of await docker.listServices()) await docker.getService(ID).remove()
  expect(await run(0, 'down -v --yes')).toContain('shop was removed')
})

test.each([['down -v --yes'], ['down', 'down -v --yes']])('%s keeps external volumes', async (...lines) => {
  const { run, write, docker } = await start()
  await docker.createVolume({ Name: 'photos' })
  await docker.listVolumes()
  const added = 'nas: { image: "nginx:1.27", restart: always, volumes: [photos:/photos] }'
  const volumes = 'data: { name: shop_data, external: true }, photos: { name: photos }'
  write({ 'compose.yaml': compose('1.27', added).replace('data: {}', volumes) })
  await run(0, 'up')
  let output = ''
  for (const line of lines) output = await run(0, line)
  expect(output).toMatch(/Kept .*shop_data/)
  const names = (await docker.listVolumes()).Volumes.map(({ Name }) => Name)
  expect(names).toEqual(expect.arrayContaining(['photos', 'shop_data']))
})

test('down asks before it loses a variable or a rotated secret', async () => {
  const { run, docker } = await start()
  const Labels = { 'com.docker.stack.namespace': 'shop' }
  await docker.createSecret({ Name: 'shop_key', Data: 'YQ==', Labels })
  await docker.createSecret({
    Name: 'shop_key_v2',
    Data: 'Yg==',
    Labels: { ...Labels, 'swarmdeck.version-of': 'shop_key' },
  })
  await run(0, 'up', { env: { POSTGRES_PASSWORD: 'only-in-this-shell' } })
  expect(await run(1, 'down')).toContain('permanently delete shop_key_v2 and POSTGRES_PASSWORD,')
})

test('up remembers the choices after down', async () => {
  const { run } = await start({
    'compose.yaml': compose('1.27', 'tool: { image: "nginx:1.27", restart: always, profiles: [tools] }'),
  })
  await run(0, 'up --choose profiles.tools=in')
  await run(0, 'down')
  await run(0, 'up')
  expect(await run(0, 'ps --services')).toBe('db\ntool\nweb\n')
})
