// Deploys a Compose file that was written for a single host, after adapting it for Swarm. Verifies that the
// services still get their mounted files and run on the node that holds their data.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { removeStack } from '#testing/lab/labStack.ts'

const stack = 'labad'
const siteStack = 'labsite'
const file = (path: string, content: string) => ({ path, text: content, encoding: 'utf8' as const })
const text = `services:
  web:
    image: registry.lab:5000/web:1.0
    restart: unless-stopped
    volumes: ["./checks:/checks", "./data:/data", "certs:/certs"]
    healthcheck: { test: [CMD, sh, /checks/ok.sh], interval: 1s, retries: 2 }
  proxy:
    image: registry.lab:5000/web:1.0
    volumes: ["certs:/certs", "/var/run/docker.sock:/var/run/docker.sock:ro"]
volumes: { certs: }
`

describe.skipIf(!hasLab)('an adapted file, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
    await removeStack(stack)
  })
  afterAll(async () => {
    await removeStack(stack)
    await removeStack(siteStack)
    for (const node of [1, 2, 3])
      tryOn(node, 'sh', '-c', `docker volume rm $(docker volume ls -qf name=${siteStack})`)
    tryOn(1, 'docker', 'volume', 'rm', `${stack}_data`, `${stack}_certs`)
    await lab.close()
  })

  it('runs with its scripts and data on one manager, because it mounts the Docker socket', async () => {
    const { stacks } = lab.app.handlers
    const files = [
      file('compose.yml', text),
      file('checks/ok.sh', '#!/bin/sh\ntest "$(cat /data/deep/seed.txt)" = seed\n'),
      file('data/deep/seed.txt', 'seed'),
    ]
    const original = { files, compose: ['compose.yml'], env: {}, profiles: [] }
    const { source } = await stacks.adapt(
      { connectionId: lab.connectionId, source: original, stack, choices: {} },
      lab.context,
    )
    const { connectionId } = lab
    const request = {
      connectionId,
      stack,
      source,
      prune: false,
      resolveImage: 'always',
      prepareStorage: true,
    } as const
    const plan = await stacks.plan(request, lab.context)
    expect(
      plan.findings.filter(({ severity, code }) => severity !== 'note' && code !== 'plan.noVirtualIp'),
    ).toEqual([])
    const ended = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: plan.id })
    expect(ended.state, formatOperation(ended)).toBe('converged')
    const nodes = dockerOn(
      1,
      'stack',
      'ps',
      stack,
      '--filter',
      'desired-state=running',
      '--format',
      '{{.Node}}',
    )
    expect(new Set(nodes.trim().split('\n'))).toEqual(new Set(['node1']))
    // The files were already copied to the node. A second deploy must not copy them again, because that
    // would overwrite data that the service has written since.
    const again = await stacks.plan(request, lab.context)
    expect(again.items.filter(({ verb }) => verb !== 'leave')).toEqual([])
  })

  it('reports a folder that has changed since it was copied, and updates it once it is read-only', async () => {
    const { connectionId, context, app } = lab
    async function deploy(page: string, options: string, acceptDataLoss = false) {
      // There are too many files for configs.
      const pages = Array.from({ length: 21 }, (_, index) => file(`site/${index}.html`, page))
      const web = `{ image: registry.lab:5000/web:1.0, stop_grace_period: 1s, volumes: ["./site:/www${options}"] }`
      const files = [file('compose.yml', `services: { web: ${web} }`), ...pages]
      const own = { files, compose: ['compose.yml'], env: {}, profiles: [] }
      const target = { connectionId, stack: siteStack }
      const { source } = await app.handlers.stacks.adapt({ ...target, source: own, choices: {} }, context)
      const plan = await app.handlers.stacks.plan(
        { ...target, source, prune: false, resolveImage: 'always', prepareStorage: true },
        context,
      )
      const ended = await lab.runToEnd({
        kind: 'stack.deploy',
        stack: siteStack,
        plan: plan.id,
        acceptDataLoss,
      })
      expect(ended.state, formatOperation(ended)).toBe('converged')
      const read = `docker exec $(docker ps -qf name=${siteStack}_web) cat /www/0.html`
      return {
        served: [1, 2, 3]
          .map((node) => tryOn(node, 'sh', '-c', read))
          .join('')
          .trim(),
        problems: plan.findings
          .filter(({ severity }) => severity !== 'note')
          .map(({ code, message }) => `${code} ${message}`),
      }
    }
    expect(await deploy('one', '')).toEqual({ served: 'one', problems: [] })
    expect(await deploy('two', '')).toEqual({
      served: 'one',
      problems: [expect.stringContaining('plan.volumeStale')],
    })
    expect((await deploy('two', ':ro', true)).served).toBe('two')
    expect(await deploy('three', ':ro')).toEqual({ served: 'three', problems: [] })
  })
})
