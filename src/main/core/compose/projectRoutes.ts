// A project's routes are part of its record, and the loader applies them. The services' definitions stay unchanged,
// so that removing a domain publishes the port again.
import { isDeepStrictEqual } from 'node:util'
import { PROJECT_KEY, readProjectRecord, type ProjectRoutes } from '#shared/compose/projectRecord.ts'
import { takesWebPort } from '#shared/network/proxyService.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { dropKey, mapIn } from '#shared/yaml/yamlNodes.ts'
import { toRecordMap } from './adaptToSwarm/topLevel/project.ts'
import type { ComposeFile } from './composeFile.ts'
import { engineName } from './convert/conversionContext.ts'

export function withRoutes(source: StackSource, routes: ProjectRoutes): StackSource {
  if (isDeepStrictEqual(readProjectRecord(source)?.routes ?? routes, routes)) return source
  const files = source.files.map((file) => {
    const yaml = file.path === source.compose[0] ? new YamlFile(file.path, file.text) : null
    const record = yaml && mapIn(yaml.root, PROJECT_KEY)
    if (!record) return file
    dropKey(record, 'routes')
    record.items.push(...toRecordMap({ routes }).items)
    return { ...file, text: yaml.text() }
  })
  return { ...source, files }
}

export function applyRoutes(file: ComposeFile, routes: ProjectRoutes): ComposeFile {
  const networks = { ...file.networks }
  const services = file.services.map((service) => {
    const route = Object.hasOwn(routes, service.name) ? routes[service.name] : undefined
    if (route === undefined) return service
    const own = Object.keys(service.networks ?? {}).length > 0 ? service.networks : { default: null }
    const isProxyNetwork = (key: string) =>
      networks[key]?.external === true && engineName('', key, networks[key]) === route.network
    const joins = route.network !== '' && !Object.keys(own ?? {}).some(isProxyNetwork)
    // The project may have a network of its own with the same key.
    const key = `swarmdeck:${route.network}`
    if (joins) networks[key] = { name: route.network, external: true }
    return {
      ...service,
      // Visitors could forge Traefik's headers on a published port, and Traefik needs ports 80 and 443.
      ports: service.ports?.filter(
        ({ target, published, protocol }) =>
          protocol === 'udp' || (target !== route.port && !takesWebPort(published)),
      ),
      networks: joins ? { ...own, [key]: { hasNoAlias: true } } : own,
      deploy: { ...service.deploy, labels: { ...service.deploy?.labels, ...route.labels } },
    }
  })
  return { ...file, services, networks }
}
