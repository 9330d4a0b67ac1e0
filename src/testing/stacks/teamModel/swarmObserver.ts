// Reads from Docker what the stack `shop` runs.
import { expect } from 'vitest'
import { z } from 'zod'
import type { Engine } from '#core/docker/engine.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { eventually } from '../../lab/eventually.ts'

const containerSchema = z.object({
  Image: z.string(),
  Env: z.array(z.string()),
  Configs: z.tuple([z.object({ ConfigID: z.string() })]),
  Secrets: z.tuple([z.object({ SecretID: z.string() })]),
})

/** `candidates` has every secret value that the test has used so far. */
export function observeSwarm({ docker }: Engine, candidates: ReadonlySet<string>) {
  const secretValues = new Map<string, string>()
  /** Docker never returns a secret's value. But it checks an update's version only if the value is the same. */
  async function readSecret(id: string): Promise<string> {
    const known = secretValues.get(id)
    if (known !== undefined) return known
    const secret = docker.getSecret(id)
    const { Spec } = await secret.inspect()
    for (const value of [...candidates].toReversed()) {
      const response: unknown = await secret
        .update({ _query: { version: 0 }, _body: { ...Spec, Data: btoa(value) } })
        .catch(String)
      if (!String(response).includes('out of sequence')) continue
      secretValues.set(id, value)
      return value
    }
    throw new Error(`${Spec?.Name} has a value that nobody entered.`)
  }
  const inShop = { filters: { name: ['shop_token', 'shop_site'] } }
  const inspect = () => docker.getService('shop_web').inspect()
  async function readRunningContainer() {
    const tasks = await docker.listTasks({ filters: { service: ['shop_web'] } })
    const running = tasks.filter((task) => getPath(task, 'Status', 'State') === 'running')
    expect(running).toHaveLength(1)
    const container = containerSchema.parse(getPath(running[0], 'Spec', 'ContainerSpec'))
    expect(container).toEqual(
      containerSchema.parse(getPath(await inspect(), 'Spec', 'TaskTemplate', 'ContainerSpec')),
    )
    return container
  }
  return {
    waitForRollout: () =>
      eventually(async () => {
        await readRunningContainer()
        expect(getPath(await inspect(), 'UpdateStatus', 'State') ?? 'completed').toMatch(/completed$/)
      }),
    readRelease: async (): Promise<Record<string, string>> => {
      const { Image, Env, Configs, Secrets } = await readRunningContainer()
      return {
        ...Object.fromEntries(
          Env.map((line) => [line.replace(/=.*/, '').toLowerCase(), line.replace(/.*?=/, '')] as const),
        ),
        image: Image.replace(/@.*/, ''),
        config: atob((await docker.getConfig(Configs[0].ConfigID).inspect()).Spec?.Data ?? ''),
        secret: await readSecret(Secrets[0].SecretID),
      }
    },
    readWorkerFolders: async () =>
      listOf(
        getPath(
          await docker.getService('shop_worker').inspect(),
          'Spec',
          'TaskTemplate',
          'ContainerSpec',
          'Mounts',
        ),
      )
        .map((mount) => textOf(getPath(mount, 'Source')))
        .toSorted(),
    readSecrets: async () =>
      new Set(await Promise.all((await docker.listSecrets(inShop)).map(({ ID }) => readSecret(ID)))),
    /** The specs of the stack's services, secrets and configs, by ID. */
    readSpecs: async () => {
      const lists = await Promise.all([
        docker.listServices({ filters: { name: ['shop_web', 'shop_worker'] } }),
        docker.listSecrets(inShop),
        docker.listConfigs(inShop),
      ])
      return Object.fromEntries(lists.flat().map(({ ID, Spec }) => [ID, Spec]))
    },
    readSecretName: async () =>
      (await docker.getSecret((await readRunningContainer()).Secrets[0].SecretID).inspect()).Spec?.Name ?? '',
  }
}
