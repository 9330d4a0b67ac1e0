// Fills a real swarm with stacks that have a task history but no containers, so that a small computer can hold them.
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type Docker from 'dockerode'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'

const SERVICES_PER_STACK = 6
const CONFIG_BYTES = 20_000

/** Adds stacks until the swarm has `count` services. Each stack has two configs. */
export async function fillSwarm(docker: Docker, count: number): Promise<void> {
  for (let index = (await docker.listServices()).length; index < count; index += SERVICES_PER_STACK) {
    const stack = `filler${index}`
    const Labels = { [STACK_LABEL]: stack }
    for (const name of ['site', 'proxy'])
      await docker.createConfig({
        Name: `${stack}_${name}`,
        Labels,
        Data: randomBytes(CONFIG_BYTES).toString('base64'),
      })
    const parts = Array.from({ length: Math.min(SERVICES_PER_STACK, count - index) }, async (_, part) => {
      const Env = Array.from(
        { length: 26 },
        (__, each) => `SETTING_${each}=${randomBytes(16).toString('hex')}`,
      )
      const container = { Image: 'registry.lab:5000/web:1.0', Env, Labels }
      const spec = { Name: `${stack}_part${part}`, Labels, Mode: { Global: {} } }
      const RestartPolicy = { Condition: 'none' }
      // Every node rejects a relative path at once.
      const Mounts = [{ Type: 'bind' as const, Source: 'missing', Target: '/data' }]
      await docker.createService({
        ...spec,
        TaskTemplate: { ContainerSpec: { ...container, Mounts }, RestartPolicy },
      })
      const filters = { service: [spec.Name], 'desired-state': ['shutdown'] }
      for (let attempt = 0; attempt < 100 && (await docker.listTasks({ filters })).length < 3; attempt += 1)
        await pause(200)
      const [created] = await docker.listServices({ filters: { name: [spec.Name] } })
      await docker.getService(spec.Name).update({
        ...spec,
        version: created?.Version?.Index,
        TaskTemplate: {
          ContainerSpec: container,
          RestartPolicy,
          Placement: { Constraints: ['node.labels.none==true'] },
        },
      })
    })
    await Promise.all(parts)
  }
}
