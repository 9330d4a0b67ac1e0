// Tests with real PostgreSQL that no action starts a second server on a database's files.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'

const image = 'registry.lab:5000/postgres:15'
const stack = 'labtwice'
const source = `${stack}_data`
const target = '/var/lib/postgresql/data'
const OLD = `${stack}-db-1`

const docker = (line: string): string => dockerOn(2, ...line.split(' '))
const query = (sql: string): string =>
  dockerOn(
    2,
    'exec',
    docker(`ps -q --filter volume=${source}`),
    'sh',
    '-c',
    `PGPASSWORD=secret psql -h 127.0.0.1 -U postgres -qAt -c '${sql}'`,
  )
const expectRows = () => eventually(() => expect(query('select count(*) from posts')).toBe('100'), 60_000)

describe.skipIf(!hasLab)('a volume that PostgreSQL uses', () => {
  let lab: LabApp
  beforeAll(async () => {
    labScript('databases')
    lab = await labApp()
  }, 600_000)
  afterAll(() => lab.close())

  async function plan(service: string) {
    const text = `services:
  ${service}:
    image: ${image}
    volumes: ['data:${target}']
    deploy: { placement: { constraints: [node.hostname==node2] }, update_config: { monitor: 1s } }
volumes: { data: {} }
`
    const files = [{ path: 'stack.yml', text, encoding: 'utf8' as const }]
    const { id, findings } = await lab.app.handlers.stacks.plan(
      {
        connectionId: lab.connectionId,
        stack,
        source: { files, compose: ['stack.yml'], env: {}, profiles: [] },
        prune: true,
        resolveImage: 'always',
      },
      lab.context,
    )
    const message = findings.find(({ code }) => code === 'plan.databaseInUse')?.message
    return { message, deploy: { kind: 'stack.deploy', stack, plan: id } as const }
  }
  async function converge(input: ActionInput): Promise<void> {
    const ended = await lab.runToEnd(input)
    expect(ended.state, formatOperation(ended)).toBe('converged')
  }
  const expectRefusal = (input: ActionInput, other: string) =>
    expect(lab.run(input)).rejects.toMatchObject({
      code: 'data.atRisk',
      message: expect.stringContaining(other),
    })

  it('never gets a second server', { timeout: 300_000 }, async () => {
    docker(
      `run -d --name ${OLD} --restart always -e POSTGRES_PASSWORD=secret -v ${source}:${target} ${image}`,
    )
    await eventually(() => void query('create table posts as select generate_series(1, 100)'), 60_000)
    await expectRefusal((await plan('db')).deploy, OLD)

    docker(`stop ${OLD}`)
    const { message, deploy } = await plan('db')
    expect(message).toContain(`the stopped container ${OLD} on node2`)
    await converge(deploy)
    await expectRows()
    const mounts = [{ type: 'volume' as const, source, target, readOnly: false }]
    const mode = { kind: 'replicated', replicas: 1 } as const
    await expectRefusal(
      { kind: 'service.create', draft: { name: 'second', image, mode, mounts } },
      `${stack}_db`,
    )

    await converge({ kind: 'stack.stop', stack })
    docker(`start ${OLD}`)
    await expectRefusal({ kind: 'stack.start', stack }, OLD)
    await expectRefusal({ kind: 'service.scale', service: `${stack}_db`, replicas: 1 }, OLD)
    docker(`rm -f ${OLD}`)
    await converge({ kind: 'stack.start', stack })
    await expectRows()

    const renamed = await plan('postgres')
    expect(renamed.message).toBeUndefined()
    await converge(renamed.deploy)
    await expectRows()
    const node = docker('info --format {{.Swarm.NodeID}}')
    await converge({ kind: 'stack.remove', stack, volumes: [{ node, name: source }] })
  })
})
