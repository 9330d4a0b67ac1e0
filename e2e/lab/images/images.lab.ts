// Image pruning on a real swarm. Images that services or rollbacks need are kept, and one failing node does
// not block the others.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ImageInventory } from '#shared/model/containers/image.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'

const registry = 'registry.lab:5000'
const nodes = ['node1', 'node2', 'node3']
/** Includes digests, because an image that was pulled for a service has no tag. */
const imagesOn = (node: number): string[] =>
  dockerOn(node, 'images', '--digests', '--format', '{{.Repository}}:{{.Tag}}@{{.Digest}}')
    .split('\n')
    .filter(Boolean)
const digestOf = (name: string): string =>
  /sha256:[0-9a-f]+/.exec(dockerOn(1, 'pull', `${registry}/${name}`))?.[0] ?? 'none'

it.skipIf(!hasLab)('Free space keeps an image that no registry has', { tags: ['data'] }, async () => {
  const lab = await labApp()
  onTestFinished(async () => void (await lab.close()))
  // The registry has both tags, but the local build replaces one of them on the node.
  const [built, pulled] = [`${registry}/sick:1.0`, `${registry}/crash:1.0`]
  const task = '--label com.docker.swarm.service.name=removed --network none'
  const setup = `docker run --name removed ${task} ${pulled} echo
    docker export removed | docker import - ${built}; docker run ${task} ${built} /bin/echo`
  labScript('exec', 'node2', 'sh', '-ec', setup)
  const prune = async (uncertain: boolean): Promise<boolean[]> => {
    const operation = await lab.runToEnd({ kind: 'image.prune', nodes: ['node2'], keepHours: 0, uncertain })
    expect(operation.state).toBe('converged')
    return [built, pulled].map((image) => imagesOn(2).join().includes(image))
  }
  expect(await prune(false)).toEqual([true, false])
  expect(await prune(true)).toEqual([false, false])
})

describe.skipIf(!hasLab)('images, on the lab', () => {
  let lab: LabApp
  const digests = { chatty: '', web1: '', web2: '' }
  beforeAll(async () => {
    lab = await labApp()
    digests.chatty = digestOf('chatty:1.0')
    digests.web1 = digestOf('web:1.0')
    digests.web2 = digestOf('web:2.0')
    const quick = ['--update-monitor', '1s', '--update-parallelism', '0', '--stop-grace-period', '1s']
    dockerOn(1, 'service', 'create', '--name', 'app', '--mode', 'global', ...quick, `${registry}/chatty:1.0`)
    dockerOn(1, 'service', 'update', '--image', `${registry}/web:1.0`, 'app')
    dockerOn(1, 'service', 'update', '--image', `${registry}/web:2.0`, 'app')
  })
  afterAll(async () => {
    tryOn(1, 'docker', 'service', 'rm', 'app')
    for (const node of [1, 2, 3]) tryOn(node, 'docker', 'container', 'rm', 'made')
    await lab.close()
  })
  const read = async (): Promise<ImageInventory> => {
    let last: ImageInventory | null = null
    const { connectionId, context } = lab
    for await (const each of lab.app.handlers.images.read({ connectionId, sizes: true }, context)) last = each
    if (last === null) throw new Error('nothing was read')
    return last
  }

  it('reports what uses each image on every node', async () => {
    const { images, nodes: nodeResults, spaces } = await read()
    expect(nodeResults.map(({ state }) => state)).toEqual(['read', 'read', 'read'])
    const needs = (name: string): string[] | undefined =>
      images
        .find((each) => each.name === `${registry}/${name}`)
        ?.on.map(({ hostname, needs: all }) => `${hostname} ${all.map(({ kind }) => kind).join()}`)
    expect(needs('web:2.0')).toEqual(nodes.map((node) => `${node} running,present`))
    expect(needs('web:1.0')).toEqual(nodes.map((node) => `${node} previous`))
    expect(needs('chatty:1.0')).toEqual(nodes.map((node) => `${node} `))
    expect(spaces.every(({ imageBytes }) => imageBytes > 0)).toBe(true)
  })

  it('prunes unused images on reachable nodes, and reports the unreachable node', async () => {
    // By default, images that were used in the last hour are kept.
    expect(await lab.runToEnd({ kind: 'image.prune', nodes })).toMatchObject({ state: 'converged' })
    expect(imagesOn(1).join()).toContain(digests.chatty)

    dockerOn(2, 'create', '--name', 'made', `${registry}/chatty:1.0`)
    labScript('cut', 'node3')
    try {
      const operation = await lab.runToEnd({ kind: 'image.prune', nodes, keepHours: 0 }, 120_000)
      expect(operation.state).toBe('failed')
      expect(operation.error?.message).toContain('node3')
      expect(operation.steps.map(({ state }) => state)).toEqual(['done', 'done', 'failed'])
    } finally {
      labScript('heal', 'node3')
    }
    expect(imagesOn(1).join()).not.toContain(digests.chatty)
    // A container that was created but never started still needs its image.
    expect(imagesOn(2).join()).toContain(digests.chatty)
    for (const node of [1, 2]) {
      expect(imagesOn(node).join()).toContain(digests.web1)
      expect(imagesOn(node).join()).toContain(digests.web2)
    }
  })

  it('keeps the images for a rollback, so it works without the registry', async () => {
    expect(dockerOn(1, 'ps', '-aq', '--filter', 'status=exited')).toBe('')
    labScript(
      'exec',
      'node1',
      'sh',
      '-c',
      'cp /etc/hosts /etc/hosts.was; sed -i s/registry.lab/gone.lab/ /etc/hosts',
    )
    try {
      const operation = await lab.runToEnd({ kind: 'service.rollback', service: 'app' }, 120_000)
      expect(operation.state).toBe('converged')
      expect(dockerOn(1, 'ps', '--format', '{{.Image}}')).toContain('web:1.0')
    } finally {
      labScript('exec', 'node1', 'sh', '-c', 'cp /etc/hosts.was /etc/hosts')
    }
  })
})
