// Deploys an app from Git to every lab node, updates it and rolls it back.
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { weightKey } from '#shared/apps/appStateLabels.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'

describe.skipIf(!hasLab)('an app, on the lab', () => {
  let lab: LabApp
  const { write, deployAction: request, deploy, remove } = labRepository('shop', () => lab)
  beforeAll(async () => {
    lab = await labApp([1, 2, 3], true)
    tryOn(1, 'docker', 'service', 'rm', 'shop', 'proxy')
    tryOn(1, 'docker', 'secret', 'rm', 'shop_key')
  })
  afterAll(async () => {
    await lab?.close()
    remove()
  })
  const apps = () => lab.app.handlers.apps.list({ connectionId: lab.connectionId }, lab.context)
  const containersOn = (node: number, service: string): string[] =>
    dockerOn(node, 'ps', '-q', '--filter', `label=com.docker.swarm.service.name=${service}`)
      .split('\n')
      .filter((id) => id !== '')
  const containers = (service: string): string[] => [1, 2, 3].flatMap((node) => containersOn(node, service))
  const pages = (service = 'shop'): string[] =>
    [1, 2, 3].flatMap((node) =>
      containersOn(node, service).map((id) => dockerOn(node, 'exec', id, 'cat', '/www/page.txt')),
    )

  /** Waits until all three nodes serve `page`. Old tasks may keep responding for a while. */
  const expectPage = (page: string) =>
    vi.waitFor(() => expect(pages()).toEqual([page, page, page]), { timeout: 60_000, interval: 1000 })

  it('is built on one node, copied to the others without a registry, and serves its page', async () => {
    write('first')
    await deploy({ replicas: 3 })
    const [app] = await apps()
    expect(app).toMatchObject({ name: 'shop', port: 80, running: 3, desired: 3 })
    expect(app?.current).toMatch(/^127\.0\.0\.1:\d+\/shop@sha256:/)
    expect(app?.url).toMatch(/^http:\/\/[\d.]+:\d+$/)
    await expectPage('first')
    expect(labScript('exec', 'node3', 'docker', 'images', '--digests')).toContain(
      app?.current.split('@')[1] ?? '?',
    )
  })

  it('is copied again to a node that lost its image', async () => {
    const scaled = await lab.runToEnd({ kind: 'service.scale', service: 'shop', replicas: 1 })
    expect(scaled.state, formatOperation(scaled)).toBe('converged')
    await vi.waitFor(() => expect(containers('shop')).toHaveLength(1), { timeout: 60_000, interval: 1000 })
    const node = [2, 3].find((each) => containersOn(each, 'shop').length === 0) ?? 2
    const [app] = await apps()
    const hasImage = (): boolean =>
      dockerOn(node, 'images', '--digests').includes(app?.current.split('@')[1] ?? '?')
    dockerOn(node, 'system', 'prune', '-af')
    expect(hasImage()).toBe(false)
    await vi.waitFor(() => expect(hasImage()).toBe(true), { timeout: 280_000, interval: 2000 })
    const back = await lab.runToEnd({ kind: 'service.scale', service: 'shop', replicas: 3 })
    expect(back.state, formatOperation(back)).toBe('converged')
  })

  it('deploys a new version and rolls back within seconds', async () => {
    write('second')
    await deploy()
    await expectPage('second')
    const [app] = await apps()
    const earlier = app?.versions[1]?.image ?? ''
    const done = await lab.runToEnd({ kind: 'app.switch', app: 'shop', image: earlier })
    expect(done.state, formatOperation(done)).toBe('converged')
    await expectPage('first')
  })

  it('deploys a new commit automatically, once, and saves the build log', async () => {
    const changed = await lab.runToEnd({ kind: 'app.settings', app: 'shop', autoDeploy: true })
    expect(changed.state, formatOperation(changed)).toBe('converged')
    write('third')
    const { connectionId, context } = lab
    // Wait for the build before checking the pages. `pages()` runs Docker commands synchronously, so polling
    // it would slow down the deploy, which runs in this process.
    const builds = await vi.waitFor(
      async () => {
        const all = await lab.app.handlers.apps.builds({ connectionId, app: 'shop' }, context)
        expect(all.map(({ subject }) => subject)).toEqual(['third', 'second', 'first'])
        return all
      },
      { timeout: 240_000, interval: 1000 },
    )
    await expectPage('third')
    const build = builds[0]?.id ?? 0
    const log = await lab.app.handlers.apps.buildLog({ connectionId, build }, context)
    expect(log.map(({ text }) => text).join('\n')).toContain('COPY page.txt /www/page.txt')

    // After an older commit is deployed manually, auto-deploy must not replace it with the latest commit.
    const { source, commit: newest } = await request({})
    const location = { path: '', ...source, ref: builds[1]?.commit ?? '' }
    const older = await lab.app.handlers.apps.look(location, context)
    await deploy({ commit: older.commit, subject: older.subject, context: older.context })
    expect(await apps()).toMatchObject([{ autoDeploy: true, skipped: newest }])
    await expectPage('second')
    await lab.runToEnd({ kind: 'app.settings', app: 'shop', autoDeploy: false })
  })

  it('runs a pre-deploy command, and keeps the previous version if it fails', async () => {
    write('fourth')
    const done = await deploy({ before: 'echo moving the data to $(cat /www/page.txt)' })
    expect(done.log.map(({ text }) => text)).toContain('moving the data to fourth')
    await expectPage('fourth')
    write('fifth')
    const failed = await lab.runToEnd(await request({ before: 'echo no such table; exit 3' }), 300_000)
    expect(failed.state, formatOperation(failed)).toBe('failed')
    expect(failed.error?.message).toContain('exit code 3')
    expect(failed.log.map(({ text }) => text)).toContain('no such table')
    expect(pages()).toEqual(['fourth', 'fourth', 'fourth'])
    expect(dockerOn(1, 'service', 'ls', '--format', '{{.Name}}')).toBe('shop')
  })

  it('changes variables and secrets without a new version', async () => {
    const secret = await lab.runToEnd({
      kind: 'secret.create',
      name: 'shop_key',
      data: { from: 'text', text: 'open sesame' },
    })
    expect(secret.state, formatOperation(secret)).toBe('converged')
    const env = { API_TOKEN: 'hello there' }
    const done = await lab.runToEnd({ kind: 'app.settings', app: 'shop', env, secrets: ['shop_key'] })
    expect(done.state, formatOperation(done)).toBe('converged')
    const values = () =>
      [1, 2, 3].flatMap((node) =>
        containersOn(node, 'shop').map((id) =>
          dockerOn(node, 'exec', id, 'sh', '-c', 'echo $API_TOKEN; cat /run/secrets/shop_key'),
        ),
      )
    // The old tasks may still be stopping.
    await vi.waitFor(() => expect(values()).toEqual(Array(3).fill('hello there\nopen sesame')), {
      timeout: 60_000,
      interval: 1000,
    })
    expect(lab.hasRecorded('hello there')).toBe(false)
  })

  it('splits traffic with a canary using only labels, then promotes the canary', async () => {
    // Traefik does not need to run for this test, because Swarmdeck reads the routing setup from the
    // service's arguments.
    const args = ['--providers.swarm.exposedByDefault=false', '--entryPoints.web.address=:80']
    const image = 'registry.lab:5000/traefik:3'
    dockerOn(
      1,
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      '--name',
      'proxy',
      '--replicas',
      '0',
      image,
      ...args,
    )
    const address = { domains: ['shop.example.com'] }
    await vi.waitFor(() => lab.preview({ kind: 'app.settings', app: 'shop', address }), { timeout: 30_000 })
    const routed = await lab.runToEnd({ kind: 'app.settings', app: 'shop', address })
    expect(routed.state, formatOperation(routed)).toBe('converged')
    await vi.waitFor(() => expect(pages()).toHaveLength(3), { timeout: 60_000, interval: 1000 })
    const [before] = pages()
    const current = containers('shop')
    write('sixth')
    await deploy({ blueGreen: true, before: '' })
    expect(pages()).toEqual([before, before, before])
    expect(pages('shop-next')).toEqual(['sixth', 'sixth', 'sixth'])
    const next = containers('shop-next')

    const weightOf = (service: string): string =>
      dockerOn(1, 'service', 'inspect', '-f', `{{index .Spec.Labels "${weightKey('shop')}"}}`, service)
    for (const [percent, weights] of [
      [10, ['9', '1']],
      [100, ['0', '1']],
      [0, ['1', '0']],
    ] as const) {
      const shared = await lab.runToEnd({ kind: 'app.share', app: 'shop', percent })
      expect(shared.state, formatOperation(shared)).toBe('converged')
      expect([weightOf('shop'), weightOf('shop-next')]).toEqual(weights)
    }
    expect([containers('shop'), containers('shop-next')]).toEqual([current, next])

    const settled = await lab.runToEnd({ kind: 'app.settle', app: 'shop', keep: 'next' })
    expect(settled.state, formatOperation(settled)).toBe('converged')
    await expectPage('sixth')
    expect(dockerOn(1, 'service', 'ls', '--format', '{{.Name}}').split('\n').sort()).toEqual([
      'proxy',
      'shop',
    ])
    dockerOn(1, 'service', 'rm', 'proxy')
  })

  it('is removed along with its images and node labels', async () => {
    const images = (): string[] =>
      [1, 2, 3].map((node) => dockerOn(node, 'images', '-q', '--filter', 'reference=127.0.0.1:*/shop'))
    expect(images()).not.toContain('')
    const done = await lab.runToEnd({ kind: 'app.remove', app: 'shop' })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(images()).toEqual(['', '', ''])
    expect(dockerOn(1, 'node', 'inspect', '-f', '{{.Spec.Labels}}', 'node1', 'node2', 'node3')).not.toContain(
      'shop',
    )
    expect(await apps()).toEqual([])
  })
})
