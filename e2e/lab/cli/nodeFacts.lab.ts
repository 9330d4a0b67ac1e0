// The checks of `up` that depend on what real nodes have and do.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { ipvsCheckScript } from '#core/nodeConnections/readSystemDetails.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const compose = (settings: string, rest = ''): Files => ({
  'compose.yaml': `services:
  web: { image: "registry.lab:5000/web:1.0", restart: always, stop_grace_period: 1s, ${settings} }
${rest}`,
})
const withVolume = (key: string, options = '') =>
  compose(`volumes: [${key}:/data], deploy: { endpoint_mode: dnsrr }`, `volumes: { ${key}: { ${options} } }`)

describe.skipIf(!canStartLab)('up on real nodes', { timeout: 400_000 }, () => {
  const nodes = ['node1', 'node2', 'node3']
  let lab: FreshLab
  beforeAll(async () => void (lab = await freshLab({ hosts: 3, managers: 1 })), 900_000)
  afterAll(() => lab.down())

  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-c', script)).trim()
  function create(name: string, files: Files) {
    const project = createProjectFolder(name, files, labTerminal(lab))
    async function run(code: number, line: string, changed: Files = {}) {
      project.write(changed)
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    /** Returns each node's output, which is empty if the node has no task. */
    const inTask = (script: string) =>
      Promise.all(
        nodes.map((node) =>
          sh(
            node,
            `for id in $(docker ps -q -f name=${name}_web); do docker exec $id sh -c '${script}'; done`,
          ),
        ),
      )
    return { run, inTask }
  }

  test('keeps no-new-privileges', async () => {
    const { run, inTask } = create('safe', compose('deploy: { endpoint_mode: dnsrr }'))
    const readFlag = async () => (await inTask('grep NoNewPrivs /proc/1/status')).join('').at(-1)
    await run(0, 'up')
    expect(await readFlag()).toBe('0')
    await run(0, 'up', compose('deploy: { endpoint_mode: dnsrr }, security_opt: ["no-new-privileges:true"]'))
    expect(await readFlag()).toBe('1')
    const tasks = await sh('node1', 'docker service ps -q safe_web')
    await run(0, 'up')
    expect(await sh('node1', 'docker service ps -q safe_web')).toBe(tasks)
    await run(0, 'down')
  })

  test('warns about a new service’s port if the kernel lacks IPVS', async () => {
    const isMissing = (await sh('node1', ipvsCheckScript)) === 'ipvs:no'
    const output = await create('mesh', compose('ports: ["8102:80"]')).run(0, 'up --dry-run')
    expect(output.includes('will not respond on node1, node2 and node3'), output).toBe(isMissing)
  })

  test('keeps the data after down and a renamed volume', async () => {
    const { run, inTask } = create('books', withVolume('data'))
    await run(0, 'up')
    await inTask('echo kept >/data/file')
    await run(0, 'down')
    expect(await run(1, 'up', withVolume('shelf'))).toContain('set “name: books_data”')
    await run(0, 'up', withVolume('shelf', 'name: books_data'))
    expect((await inTask('cat /data/file')).join('')).toBe('kept')
    await run(0, 'down -v --yes')
    await run(0, 'up', withVolume('other'))
    await run(0, 'down -v --yes')
  })

  test('does not start a service on another node with its node’s hostname', async () => {
    const { run, inTask } = create('notes', withVolume('data'))
    await run(0, 'up')
    const home = nodes[(await inTask('echo kept | tee /data/file')).indexOf('kept')] ?? ''
    expect(home).not.toBe('node1')
    await sh(home === 'node2' ? 'node3' : 'node2', `hostname ${home} && service docker restart`)
    await eventually(async () => {
      const listed = await sh(
        'node1',
        `docker node ls --format '{{.Hostname}} {{.Status}}' | grep -c '${home} Ready'`,
      )
      expect(listed).toBe('2')
    }, 60_000)
    const id = await sh(home, `docker info --format '{{.Swarm.NodeID}}'`)
    expect(await run(0, 'up')).toContain(`node.id==${id}`)
    await sh('node1', `docker node update --availability drain ${id}`)
    await eventually(async () => {
      expect(await sh('node1', 'docker service ps notes_web')).toContain('no suitable node')
    }, 60_000)
    await sh('node1', `docker node update --availability active ${id}`)
    await eventually(async () => expect((await inTask('cat /data/file')).join('')).toBe('kept'), 60_000)
  })
})
