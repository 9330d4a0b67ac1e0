// Converts a Portainer container template to a Compose file with one service.
import { stringify } from 'yaml'
import { z } from 'zod'
import { templateField, type TemplateField } from '#shared/model/apps/template.ts'

const container = z.object({
  image: z.string().min(1),
  registry: z.string().nullish(),
  command: z.string().nullish(),
  hostname: z.string().nullish(),
  network: z.string().nullish(),
  privileged: z.boolean().nullish(),
  ports: z.array(z.coerce.string()).nullish(),
  volumes: z
    .array(z.object({ container: z.string(), bind: z.string().nullish(), readonly: z.boolean().nullish() }))
    .nullish(),
  labels: z.array(z.object({ name: z.string(), value: z.coerce.string() })).nullish(),
})

/**
 * System paths exist on every node, so they can stay bind mounts. Other bind mounts become volumes,
 * because Swarm does not create missing folders.
 */
const isSystemPath = (path: string): boolean =>
  /^\/(?:$|(?:dev|proc|sys|run|lib|var\/(?:run|log|lib\/docker))(?:\/|$)|etc\/(?:localtime|timezone)$)/.test(
    path,
  )
const escapeDollars = (text: string): string => text.replaceAll('$', '$$$$')

/**
 * Returns the Compose file and a form field for each published port. Throws if the entry is invalid.
 * @param variables names of the container's environment variables
 */
export function containerToCompose(
  entry: unknown,
  variables: readonly string[],
): { readonly compose: string; readonly ports: readonly TemplateField[] } {
  const { image, registry, command, hostname, network, privileged, ...lists } = container.parse(entry)
  const fields = new Map<string, TemplateField>()
  const ports = (lists.ports ?? []).map((text) => {
    const [, published, target, protocol = ''] = /^(?:(\d*):)?(\d+)(\/\w+)?$/.exec(text.trim()) ?? []
    // Leave port ranges and other formats unchanged. Stack validation reports them if they are invalid.
    if (target === undefined) return text
    const name = `PUBLISHED_${target}`
    const value = published || String(Number(target) < 1024 ? 8000 + Number(target) : target)
    fields.set(
      name,
      templateField.parse({ name, label: `Published port (container port ${target})`, of: 'port', value }),
    )
    return `\${${name}}:${target}${protocol}`
  })
  const volumes: Record<string, object> = {}
  const mounts = (lists.volumes ?? []).map(({ container: path, bind, readonly }) => {
    const name =
      path
        .toLowerCase()
        .match(/[a-z0-9]+/g)
        ?.join('-') ?? 'data'
    const source = bind && isSystemPath(bind) ? bind : name
    if (source === name) volumes[name] = {}
    return escapeDollars(`${source}:${path}${readonly === true ? ':ro' : ''}`)
  })
  const labels = (lists.labels ?? []).map(({ name, value }) => escapeDollars(`${name}=${value}`))
  const omitIfEmpty = <Item>(items: readonly Item[]) => (items.length === 0 ? undefined : items)
  const app = {
    image: registry ? `${registry}/${image}` : image,
    command: command ? escapeDollars(command) : undefined,
    hostname: hostname || undefined,
    network_mode: network === 'host' ? network : undefined,
    privileged: privileged || undefined,
    environment: omitIfEmpty(variables.map((name) => `${name}=\${${toVariableName(name)}}`)),
    labels: omitIfEmpty(labels),
    ports: omitIfEmpty(ports),
    volumes: omitIfEmpty(mounts),
  }
  return {
    compose: stringify({
      services: { app },
      volumes: Object.keys(volumes).length === 0 ? undefined : volumes,
    }),
    ports: [...fields.values()],
  }
}

/**
 * Replaces characters such as dots, which container environment variables allow but Compose variables do not.
 */
export const toVariableName = (name: string): string => name.replaceAll(/\W|^(?=\d)/g, '_')
