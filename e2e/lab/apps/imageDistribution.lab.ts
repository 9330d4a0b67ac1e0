// Tests how an app's image is delivered to the lab nodes, including the errors when delivery fails. Also
// tests the app's volumes and secrets.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { findLab } from '../../fixtures/lab.ts'
import { dockerOn as dockerIn } from '../../fixtures/docker.ts'
import { startPrivateRegistry, type PrivateRegistry } from '../../fixtures/privateRegistry.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'

const spec = z.tuple([
  z.object({
    Spec: z.object({
      EndpointSpec: z.unknown(),
      TaskTemplate: z.object({
        ContainerSpec: z.object({ Image: z.string() }),
        Placement: z.object({ Constraints: z.array(z.string()) }),
        Resources: z.object({ Limits: z.object({ MemoryBytes: z.number().optional() }) }),
      }),
    }),
  }),
])

describe.skipIf(!hasLab)('delivering an app, on the lab', () => {
  let lab: LabApp
  let registry: PrivateRegistry
  const repository = labRepository('store', () => lab)
  beforeAll(async () => {
    tryOn(1, 'docker', 'service', 'rm', 'store')
    lab = await labApp()
    const machines = findLab()
    if ('missing' in machines) throw new Error(machines.missing)
    registry = await startPrivateRegistry(machines, dockerIn(machines), ['web:1.0'])
  })
  afterAll(async () => {
    await registry?.close()
    await lab?.close()
    repository.remove()
  })
  const deploy = async (overrides: Partial<ActionOf<'app.deploy'>> = {}) =>
    lab.runToEnd(await repository.deployAction(overrides), 280_000)
  const expectDeployed = async (overrides: Partial<ActionOf<'app.deploy'>> = {}) => {
    const done = await deploy(overrides)
    expect(done.state, formatOperation(done)).toBe('converged')
    return done
  }
  const specOf = () => spec.parse(JSON.parse(dockerOn(1, 'service', 'inspect', 'store')))[0].Spec
  const containersOn = (node: number): string[] =>
    dockerOn(node, 'ps', '-q', '--filter', 'label=com.docker.swarm.service.name=store')
      .split('\n')
      .filter((id) => id !== '')

  it('detects a wrong port, which can be fixed without a rebuild', async () => {
    repository.commit('wrong port', { Dockerfile: 'FROM registry.lab:5000/web:1.0\nEXPOSE 8080\n' })
    const done = await deploy()
    expect(done.state, formatOperation(done)).toBe('failed')
    expect(done.error).toMatchObject({
      message: expect.stringMatching(/8080.*\b80\b/),
      hint: expect.stringMatching(/\b80\b/),
    })
    const { connectionId, context } = lab
    const [build] = await lab.app.handlers.apps.builds({ connectionId, app: 'store' }, context)
    expect(build).toMatchObject({ state: 'failed', listensOn: 80 })
    const fixed = await lab.runToEnd({ kind: 'app.settings', app: 'store', port: 80 })
    expect(fixed.state, formatOperation(fixed)).toBe('converged')
    expect(specOf()).toMatchObject({ EndpointSpec: { Ports: [{ TargetPort: 80 }] } })
  })

  it('reports the first error line of a failed build', async () => {
    const run = 'RUN echo compiling && echo "main.ts:3 error: no such module" && echo giving up && exit 2'
    repository.commit('broken', { Dockerfile: `FROM registry.lab:5000/web:1.0\n${run}\n` })
    const done = await deploy()
    expect(done.error, formatOperation(done)).toMatchObject({
      code: 'build.failed',
      message: expect.stringMatching(/code 2: main.ts:3 error: no such module/),
    })
  })

  it('quotes the output of an app that exits at startup', async () => {
    const start = 'CMD ["sh", "-c", "echo no such database >&2; exit 3"]'
    repository.commit('ends', { Dockerfile: `FROM registry.lab:5000/web:1.0\n${start}\n` })
    const done = await deploy()
    expect(done.error, formatOperation(done)).toMatchObject({
      hint: expect.stringContaining('no such database'),
    })
  })

  it(
    'keeps the previous image on the build node when a commit is built again',
    { tags: ['data'] },
    async () => {
      const modes = labRepository('modes', () => lab)
      onTestFinished(modes.remove)
      modes.commit('modes', {
        Dockerfile:
          'FROM registry.lab:5000/web:1.0\nARG MODE\nRUN echo $MODE >/mode\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n',
      })
      for (const MODE of ['old', 'new']) await modes.deploy({ buildOn: 'node1', replicas: 1, env: { MODE } })
      const format = '{{.PreviousSpec.TaskTemplate.ContainerSpec.Image}}'
      const previous = dockerOn(1, 'service', 'inspect', '-f', format, 'modes')
      expect(dockerOn(1, 'run', '--rm', '--pull=never', previous, 'cat', '/mode')).toBe('old')
      await lab.runToEnd({ kind: 'app.remove', app: 'modes' })
      expect(dockerOn(1, 'images', '--digests')).not.toContain('/modes')
    },
  )

  it('queues concurrent deploys', async () => {
    const others = ['one', 'two'].map((app) => labRepository(app, () => lab))
    for (const each of others) each.write('x')
    await Promise.all(others.map((each) => each.deploy({ replicas: 3 })))
    for (const each of others) each.remove()
    for (const app of ['one', 'two']) await lab.runToEnd({ kind: 'app.remove', app })
  })

  it('resolves a service by name only while the app is on its network', async () => {
    const client = labRepository('client', () => lab)
    tryOn(1, 'docker', 'network', 'create', '-d', 'overlay', 'shop_back')
    // Use DNS round robin, because the test swarm does not support virtual IPs.
    const joined = ['--network', 'name=shop_back,alias=db', '--endpoint-mode', 'dnsrr']
    dockerOn(1, 'service', 'create', '-q', '--name', 'shop_db', ...joined, 'registry.lab:5000/web:1.0')
    const lookupCommand = "busybox nslookup db | busybox sed -n 's/^Address: //p'"
    const fetchCommand = `at=$(${lookupCommand}); test "$at" && wget -q -O - http://$at/`
    const responses = (): string[] =>
      [1, 2, 3].flatMap((node) => {
        const [id] = dockerOn(node, 'ps', '-q', '-f', 'label=com.docker.swarm.service.name=client').split(
          '\n',
        )
        return id ? [dockerOn(node, 'exec', id, 'sh', '-c', `${fetchCommand} || echo none`)] : []
      })
    client.write('x')
    const done = await client.deploy({ networks: ['shop_back'], before: fetchCommand, replicas: 1 })
    expect(done.log.map(({ text }) => text)).toContain('web 1.0')
    expect(responses()).toEqual(['web 1.0'])
    const left = await lab.runToEnd({ kind: 'app.settings', app: 'client', networks: [] })
    expect(left.state, formatOperation(left)).toBe('converged')
    await vi.waitFor(() => expect(responses()).toEqual(['none']), { timeout: 90_000, interval: 1000 })
    client.remove()
    await lab.runToEnd({ kind: 'app.remove', app: 'client' })
    dockerOn(1, 'service', 'rm', 'shop_db')
  })

  it('pulls from and pushes to a private registry with saved credentials, and applies volumes, secrets and a memory limit', async () => {
    const { server, user: username, password } = registry
    const files = {
      Dockerfile: `FROM ${server}/web:1.0\nRUN --mount=type=secret,id=token wc -c </run/secrets/token >/www/size\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n`,
    }
    repository.commit('private', files)
    const options = {
      registry: `${server}/team`,
      buildSecrets: { token: 'hush hush' },
      volumes: [{ name: 'store_data', path: '/data' }],
      memoryLimit: 64 * 2 ** 20,
      healthCheck: '/size',
    }
    const refused = await deploy(options)
    expect(refused.state, formatOperation(refused)).toBe('failed')
    const { connectionId } = lab
    await lab.app.handlers.registries.logIn({ connectionId, server, username, password }, lab.context)
    await expectDeployed(options)
    const { TaskTemplate: template } = specOf()
    expect(template.ContainerSpec.Image).toMatch(new RegExp(`^${server}/team/store:[0-9a-f]{12}@sha256:`))
    expect(template.Resources.Limits.MemoryBytes).toBe(options.memoryLimit)
    const { Constraints: constraints } = template.Placement
    expect(constraints).toEqual([expect.stringMatching(/^node\.hostname==node\d$/)])
    const node = Number(constraints[0]?.slice(-1))
    const [container = ''] = containersOn(node)
    expect(dockerOn(node, 'exec', container, 'sh', '-c', 'echo kept >/data/file; cat /www/size')).toBe('9')
    expect(lab.hasRecorded('hush hush')).toBe(false)

    // The next deploy must work without the build secrets being entered again.
    repository.commit('next', { ...files, page: 'next' })
    await expectDeployed()
    const [next = ''] = containersOn(node)
    expect(dockerOn(node, 'exec', next, 'sh', '-c', 'cat /data/file /www/size')).toBe('kept\n9')
  })

  it('schedules no tasks on a node that runs out of disk or goes down during the transfer', async () => {
    repository.commit('larger', {
      Dockerfile:
        'FROM registry.lab:5000/web:1.0\nRUN dd if=/dev/urandom of=/www/big bs=1M count=20\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n',
    })
    // Leave 8 MB free in the folder that containerd downloads layers to.
    const content = '/var/lib/docker/containerd/daemon/io.containerd.content.v1.content'
    const shrink = `cp -a ${content} /tmp/content
      mount -t tmpfs -o size=$(($(du -sm ${content} | cut -f1) + 8))m small ${content}
      cp -a /tmp/content/. ${content}`
    labScript('exec', 'node2', 'sh', '-ec', shrink)
    const options = { registry: '', volumes: [], replicas: 4, buildOn: 'node1', healthCheck: 'port' }
    const started = await lab.run(await repository.deployAction(options))
    await lab.until(started, ({ detail }) => detail.startsWith('Sending the image'), 200_000)
    labScript('kill', 'node3')
    try {
      const done = await lab.until(started, ({ state }) => state !== 'running', 120_000)
      expect(done.state, formatOperation(done)).toBe('converged')
      expect(formatOperation(done)).toMatch(/1 of 3.*node2.*disk.*node3/)
    } finally {
      labScript('exec', 'node2', 'mount', '-o', 'remount,size=1g', content)
      labScript('start', 'node3')
    }
    const taskNodes = dockerOn(
      1,
      'service',
      'ps',
      '-f',
      'desired-state=running',
      '--format',
      '{{.Node}}',
      'store',
    )
    expect(taskNodes.split('\n')).toEqual(['node1', 'node1', 'node1', 'node1'])
  })

  it('includes previously skipped nodes and new nodes in the next deploy', async () => {
    await vi.waitFor(
      async () => {
        expect(dockerOn(3, 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('active')
        expect(dockerOn(1, 'node', 'ls', '--format', '{{.Status}}')).toBe('Ready\nReady\nReady')
        // Wait until Swarmdeck also sees the nodes as ready, because the deploy uses its cached cluster
        // state.
        const { reasons } = await lab.app.handlers.cluster.health(
          { connectionId: lab.connectionId },
          lab.context,
        )
        expect(reasons.map(({ kind }) => kind)).not.toContain('nodeDown')
      },
      {
        timeout: 60_000,
        interval: 1000,
      },
    )
    repository.commit('later', {
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n',
    })
    expect(formatOperation(await expectDeployed({ replicas: 4 }))).toContain('3 of 3 nodes')
    // node1 is not checked. Its old tasks still count toward its load during the update, so Swarm may give it
    // no new task.
    expect([2, 3].map((node) => containersOn(node).length)).not.toContain(0)
  })

  it('deletes the selected volumes when the app is removed', async () => {
    const volumes = [1, 2, 3].flatMap((node) =>
      dockerOn(node, 'volume', 'ls', '-q', '-f', 'name=store_data') === '' ? [] : [node],
    )
    const node = dockerOn(1, 'node', 'inspect', '-f', '{{.ID}}', `node${volumes[0]}`)
    const done = await lab.runToEnd({
      kind: 'app.remove',
      app: 'store',
      volumes: [{ node, name: 'store_data' }],
    })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(dockerOn(volumes[0] ?? 0, 'volume', 'ls', '-q', '-f', 'name=store_data')).toBe('')
  })
})
