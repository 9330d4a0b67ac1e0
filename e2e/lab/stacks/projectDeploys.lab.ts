// Deploys that overlap with a migration or with each other, and the cleanup after them, on a real swarm.
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
/** The lab's kernel may lack IPVS. */
const deploy = (more = '') => `stop_grace_period: 0s
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s }${more} }`
const ON_NODE2 = ', placement: { constraints: [node.hostname == node2] }'

describe.skipIf(!canStartLab)('a project on two nodes', { timeout: 400_000 }, () => {
  let lab: FreshLab
  const docker = async (node: number, line: string) =>
    (await lab.exec(`node${node}`, 'sh', '-ec', `docker ${line}`)).trim()
  function create(name: string, files: Files) {
    const project = createProjectFolder(name, files, labTerminal(lab, [1, 2]))
    /** Checks the exit code, and returns the output. */
    async function run(code: number, ...args: Parameters<typeof project.run>) {
      const { out, err, ...result } = await project.run(...args)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    /** Starts `up`, and returns once it has printed `text`. */
    async function upUntil(code: number, text: string, env: Record<string, string>) {
      const [printed, interrupt] = [Promise.withResolvers<void>(), new AbortController()]
      const onOutput = (each: string) => void (each.includes(text) && printed.resolve())
      const output = run(code, 'up --progress plain', { env, onOutput, interrupt: interrupt.signal })
      await Promise.race([printed.promise, output.then((all) => expect.fail(all))])
      return { output, interrupt: () => (interrupt.abort(), output) }
    }
    return { write: project.write, run, upUntil }
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
  }, 600_000)
  afterEach(() => docker(1, 'service ls -q | xargs -r docker service rm'))
  afterAll(() => lab?.down())

  /** Each run logs its start and end in /srv/NAME on node2, and ends with the exit code in the file that it waits for. */
  async function withMigration(name: string) {
    await lab.exec('node2', 'mkdir', '-p', `/srv/${name}`)
    const script =
      'echo +$V >>/runs/log; until [ -s /runs/$V ]; do sleep 0.2; done; echo -$V >>/runs/log; exit $$(cat /runs/$V)'
    const project = create(name, {
      'compose.yaml': `services:
  web:
    image: ${IMAGE}
    environment: [V]
    depends_on: { migrate: { condition: service_completed_successfully } }
    ${deploy()}
  migrate:
    image: ${IMAGE}
    command: [sh, -c, '${script}']
    volumes: [/srv/${name}:/runs]
    ${deploy(ON_NODE2)}
`,
    })
    return {
      ...project,
      end: (run: string, code = 0) => lab.exec('node2', 'sh', '-c', `echo ${code} >/srv/${name}/${run}`),
      readRuns: async () => (await lab.exec('node2', 'cat', `/srv/${name}/log`)).trim().replaceAll('\n', ' '),
      leaveRunning: async (V: string) => (await project.upUntil(1, 'The job is running', { V })).interrupt(),
    }
  }
  const followRemedy = (output: string) => docker(1, /“docker (service scale .*?)”/.exec(output)?.[1] ?? '')

  test('waits for a running migration, also if it fails, and explains how to cancel it', async () => {
    const project = await withMigration('waits')
    await project.leaveRunning('a')
    await project.end('b')
    const second = await project.upUntil(
      0,
      'Waiting for the earlier run of waits_migrate to finish on node2',
      { V: 'b' },
    )
    await project.end('a', 3)
    await second.output
    expect(await project.readRuns()).toBe('+a -a +b -b')

    await project.leaveRunning('hangs')
    await project.end('c')
    const timedOut = await project.run(1, 'up --timeout 15s', { env: { V: 'c' } })
    expect(timedOut).toMatch(/timed out.*Waiting for the earlier run.*Nothing was applied/)
    await followRemedy(timedOut)
    await project.run(0, 'up', { env: { V: 'c' } })
    expect(await project.readRuns()).toBe('+a -a +b -b +hangs +c -c')
  })

  test('lets the latest request win, whichever build ends first', async () => {
    const project = create('race', {
      'compose.yaml': `services:\n  web:\n    build: { context: ., args: [V, GATE] }\n    environment: [V]\n    ${deploy()}\n`,
      Dockerfile: `FROM ${IMAGE}\nARG V GATE\nRUN echo $V >/v; [ -z "$GATE" ] || until wget -qO- http://${lab.net}.2:5000/v2/$GATE/tags/list; do sleep 1; done\n`,
    })
    const up = (V: string) => project.run(0, 'up', { env: { V } })
    const startBuild = (code: number, V: string) => project.upUntil(code, 'RUN echo', { V, GATE: `gate${V}` })
    const endBuild = (V: string) =>
      docker(
        1,
        `pull -q ${IMAGE} && docker tag ${IMAGE} registry.lab:5000/gate${V} && docker push -q registry.lab:5000/gate${V}`,
      )
    const readVersion = () =>
      docker(1, 'service inspect race_web --format {{.Spec.TaskTemplate.ContainerSpec.Env}}')
    await up('1')
    const older = await startBuild(1, '2')
    await up('3')
    await endBuild('2')
    expect(await older.output).toContain('deployed revision 2 of race after this deploy was requested')
    expect(await readVersion()).toBe('[V=3]')

    const [first, second] = [await startBuild(0, '4'), await startBuild(0, '5')]
    await endBuild('4')
    await first.output
    await endBuild('5')
    await second.output
    expect(await readVersion()).toBe('[V=5]')
    await Promise.all([up('6'), up('6')])
    expect(await readVersion()).toBe('[V=6]')

    const removed = await startBuild(1, '7')
    await project.run(0, 'down --yes')
    await endBuild('7')
    expect(await removed.output).toContain('race was removed after this deploy was requested')
    expect(await docker(1, 'service ls -q')).toBe('')
  })

  test('deploys a reviewed plan that has builds', async () => {
    const lab1 = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    try {
      const { app, connectionId, context } = lab1
      const target = { connectionId, stack: 'reviewed' }
      for (const [version, rebuild] of [
        [1, false],
        [2, false],
        [2, true],
      ] as const) {
        const files = [
          { path: 'compose.yaml', text: `services:\n  web:\n    build: .\n    ${deploy()}\n` },
          { path: 'Dockerfile', text: `FROM ${IMAGE}\nRUN echo ${version} >/v\n` },
        ]
        const original = stackSource.parse({ files, compose: ['compose.yaml'] })
        const { source } = await app.handlers.stacks.adapt(
          { ...target, source: original, choices: {} },
          context,
        )
        const plan = await app.handlers.stacks.plan(
          { ...target, source, prune: false, resolveImage: 'always', rebuild },
          context,
        )
        expect(plan.builds).toHaveLength(1)
        const operation = await lab1.runToEnd({ kind: 'stack.deploy', stack: 'reviewed', plan: plan.id })
        expect(operation.state, formatOperation(operation)).toBe('converged')
      }
    } finally {
      await lab1.close()
    }
  })

  test('keeps the configs, secrets and folder copies of five revisions, and all data', async () => {
    const toFolder = (name: string, text: string) =>
      Object.fromEntries(Array.from({ length: 25 }, (_, index) => [`${name}/${index}.txt`, text]))
    const toFile = (mounts: string) => `services:
  web:
    image: ${IMAGE}
    volumes: [./site:/site:ro, ./site.conf:/site.conf:ro${mounts}]
    secrets: [key]
    ${deploy(', mode: global')}
secrets: { key: { file: key.txt } }
`
    const project = create('tidy', {
      'compose.yaml': toFile(', ./uploads_0123abcd:/uploads'),
      ...toFolder('uploads_0123abcd', 'seed'),
    })
    for (const version of ['1', '2', '3', '4', '5', '6', '7']) {
      project.write({ ...toFolder('site', version), 'site.conf': version, 'key.txt': version })
      await project.run(0, 'up --yes')
      project.write({ 'compose.yaml': toFile('') })
    }
    const count = async (node: number, kind: string, name: string) =>
      Number(await docker(node, `${kind} ls -q --filter name=tidy_${name} | wc -l`))
    expect([await count(1, 'config', 'site'), await count(1, 'secret', 'key')]).toEqual([5, 5])
    for (const node of [1, 2])
      expect([await count(node, 'volume', 'site'), await count(node, 'volume', 'uploads')]).toEqual([5, 1])
    await project.run(0, 'rollback tidy 3 --yes')
    for (const node of [1, 2])
      expect(
        await docker(
          node,
          'exec $(docker ps -q --filter name=tidy_web) cat /site/0.txt /site.conf /run/secrets/key',
        ),
      ).toBe('333')
  })

  test('says at once that a migration’s node is down, and both remedies work', async () => {
    const project = await withMigration('lost')
    const killNode = async (V: string) => {
      await project.leaveRunning(V)
      await lab.lab('kill', 'node2')
      const output = await project.run(1, 'up --yes --timeout 60s', { env: { V } })
      expect(output).toContain('migrate has no result, because node2 went down during its run')
      return output
    }
    await killNode('a')
    await lab.lab('start', 'node2')
    await expect
      .poll(() => docker(1, 'node inspect node2 --format {{.Status.State}}'), { timeout: 60_000 })
      .toBe('ready')
    await project.end('a')
    await project.run(0, 'up', { env: { V: 'a' } })

    await followRemedy(await killNode('b'))
    project.write({
      'compose.yaml': `services:
  web: { image: "${IMAGE}", depends_on: { migrate: { condition: service_completed_successfully } }, deploy: { endpoint_mode: dnsrr } }
  migrate: { image: "${IMAGE}", command: [sh, -c, exit], deploy: { endpoint_mode: dnsrr } }
`,
    })
    await project.run(0, 'up --yes')
  })
})
