import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../../../demo/engine.ts'
import { markNodeDown } from '../../../../demo/swarm/nodes.ts'
import type { StackSourceInput } from '#shared/model/swarm/stack.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  persistVolumes,
  removeStackKeepingVolumes,
  startHazardSwarm,
  type HazardSwarm,
} from '#testing/stacks/hazardSwarm.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

let count = 0
const DATA = '/var/lib/postgresql/data'

describe('a project in a pipeline', () => {
  let demo: DemoEngine
  beforeAll(async () => {
    demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  })
  afterAll(() => demo.close())

  const toFiles = ({ volume = 'data', options = '', password = 'first-s3cret' } = {}) => ({
    '.env': `DB_PASSWORD=${password}\n`,
    'db.env': `API_TOKEN=t0ps3cret-${password}\n`,
    'compose.yaml': `volumes: { ${volume}: { ${options} } }
services:
  db:
    image: postgres:17
    restart: always
    env_file: db.env
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD:?}" }
    volumes: [${volume}:${DATA}]
`,
  })
  async function deployAndRemove(down = 'down --yes') {
    const name = `books${(count += 1)}`
    const project = createProjectFolder(name, toFiles(), {
      env: { DOCKER_HOST: `unix://${demo.socketPath}` },
    })
    async function run(code: number, line: string) {
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    await run(0, 'up')
    persistVolumes(demo)
    await run(0, down)
    return { name, run, write: project.write }
  }

  test('a renamed volume is refused, and the hint keeps the data', async () => {
    const { name, run, write } = await deployAndRemove()
    write(toFiles({ volume: 'db-data' }))
    expect(await run(1, 'up')).toContain(`without the data in ${name}_data on demo-node1`)
    write(toFiles({ volume: 'db-data', options: `name: ${name}_data` }))
    expect(await run(0, 'up')).not.toMatch(/without the data|will ignore/)
  })

  test('a changed password is a warning', async () => {
    const { run, write } = await deployAndRemove()
    write(toFiles({ password: 'second-s3cret' }))
    const output = await run(0, 'up')
    expect(output).toContain('will ignore the new value of POSTGRES_PASSWORD')
    expect(output).not.toContain('s3cret')
  })

  test('anything may change after down -v', async () => {
    const { run, write } = await deployAndRemove('down -v --yes')
    write(toFiles({ password: 'second-s3cret' }))
    expect(await run(0, 'up --dry-run')).not.toContain('will ignore')
    write(toFiles({ volume: 'db-data' }))
    await run(0, 'up')
  })
})

describe('a stack', () => {
  let swarm: HazardSwarm
  beforeAll(async () => {
    swarm = await startHazardSwarm()
  })
  afterAll(() => swarm.close())

  interface Changes {
    readonly key?: string
    readonly node?: string
    readonly labels?: object
    readonly volumes?: readonly string[]
    readonly environment?: object
    readonly secret?: string
  }
  const toSource = ({
    key = 'db',
    node = 'demo-node2',
    labels,
    secret = 'one',
    ...rest
  }: Changes = {}): StackSourceInput => ({
    compose: ['stack.yml'],
    files: [
      { path: 'password', text: secret },
      {
        path: 'stack.yml',
        text: JSON.stringify({
          volumes: { data: {}, other: {}, legacy: { external: true } },
          secrets: { password: { file: 'password' } },
          services: {
            [key]: {
              image: 'postgres:17',
              volumes: [`data:${DATA}`],
              secrets: ['password'],
              deploy: { labels, placement: { constraints: [`node.hostname==${node}`] } },
              ...rest,
              environment: {
                POSTGRES_PASSWORD_FILE: '/run/secrets/password',
                POSTGRES_USER: 'shop',
                ...rest.environment,
              },
            },
          },
        }),
      },
    ],
  })
  const plan = (stack: string, source: StackSourceInput) =>
    clientOf(swarm).stacks.plan({ connectionId: swarm.connectionId, stack, source, prune: false })
  async function deploy(source = toSource()) {
    const stack = `shop${(count += 1)}`
    await runToSuccess(swarm, { kind: 'stack.deploy', stack, plan: (await plan(stack, source)).id })
    return stack
  }
  async function listProblems(stack: string, changes?: Changes) {
    const { findings, dataRisks = [] } = await plan(stack, toSource(changes))
    return [
      ...dataRisks.map(({ volumes }) => `refused: ${volumes.join().replace(`${stack}_`, '')}`),
      ...findings.flatMap(
        ({ message }) => /will ignore the new value of (.*), because/.exec(message)?.[1] ?? [],
      ),
    ]
  }
  const renamed = { volumes: [`other:${DATA}`] }

  describe('that was removed', () => {
    let stack: string
    beforeAll(async () => {
      stack = await deploy()
      await removeStackKeepingVolumes(swarm, stack)
    })

    test.each<[string, Changes, string[]]>([
      ['the same files', {}, []],
      ['an added volume', { volumes: [`data:${DATA}`, 'other:/backups'] }, []],
      ['a renamed service', { key: 'postgres' }, []],
      ['another variable', { environment: { TZ: 'UTC' } }, []],
      ['a renamed disposable volume', { ...renamed, labels: { 'swarmdeck.data.disposable': DATA } }, []],
      ['a renamed volume', renamed, ['refused: data']],
      ['a renamed service and volume', { ...renamed, key: 'postgres' }, ['refused: data']],
      ['another user', { environment: { POSTGRES_USER: 'admin' } }, ['POSTGRES_USER']],
      ['another database', { environment: { POSTGRES_DB: 'orders' } }, ['POSTGRES_DB']],
      ['another secret', { secret: 'two' }, ['POSTGRES_PASSWORD_FILE']],
    ])('%s', async (_, changes, expected) => {
      expect(await listProblems(stack, changes)).toEqual(expected)
    })

    test('the deploy refuses a renamed volume until the data is in it', async () => {
      const { id } = await plan(stack, toSource(renamed))
      await expect(swarm.run({ kind: 'stack.deploy', stack, plan: id })).rejects.toMatchObject({
        code: 'data.atRisk',
      })
      await runToSuccess(swarm, {
        kind: 'volume.create',
        name: `${stack}_other`,
        nodes: ['demo-node2'],
        options: {},
      })
      expect(await listProblems(stack, renamed)).toEqual([])
    })
  })

  test('a removed stack’s external volume is found too', async () => {
    await runToSuccess(swarm, { kind: 'volume.create', name: 'legacy', nodes: ['demo-node2'], options: {} })
    const stack = await deploy(toSource({ volumes: [`legacy:${DATA}`] }))
    await removeStackKeepingVolumes(swarm, stack)
    expect(await listProblems(stack)).toEqual(['refused: legacy'])
  })

  test('a running database warns about another user too', async () => {
    const stack = await deploy()
    expect(await listProblems(stack, { environment: { TZ: 'UTC' } })).toEqual([])
    expect(await listProblems(stack, { environment: { POSTGRES_USER: 'admin' } })).toEqual(['POSTGRES_USER'])
  })

  test('a template that is deployed again warns about its new password', async () => {
    const { connectionId } = swarm
    const fill = () =>
      clientOf(swarm).templates.files({
        connectionId,
        stack: 'feeds',
        catalogue: '',
        id: 'miniflux',
        answers: { node: 'demo-node2', domain: '', port: 8123, values: {} },
      })
    await runToSuccess(swarm, {
      kind: 'stack.deploy',
      stack: 'feeds',
      plan: (await plan('feeds', await fill())).id,
    })
    await removeStackKeepingVolumes(swarm, 'feeds')
    expect((await plan('feeds', await fill())).findings).toContainEqual(
      expect.objectContaining({ code: 'plan.databasePassword', item: 'feeds_db' }),
    )
  })

  test('a node that cannot be checked refuses nothing', async () => {
    const stack = await deploy(toSource({ node: 'demo-node3' }))
    await removeStackKeepingVolumes(swarm, stack)
    const { cluster } = swarm.engine
    markNodeDown(cluster, [...cluster.nodes.values()][2] ?? expect.fail())
    await eventually(async () => expect(await listProblems(stack, renamed)).toEqual([]))
  })
})
