// Groups a service's Traefik labels into the routers, services and middlewares that they define.

export interface Definition {
  readonly protocol: string
  readonly section: 'routers' | 'services' | 'middlewares'
  readonly name: string
  /** The common start of its labels, such as `traefik.http.routers.web`. */
  readonly prefix: string
  /** By option name in lowercase, such as `tls.certresolver`. */
  readonly options: ReadonlyMap<string, string>
}

const SECTIONS = ['routers', 'services', 'middlewares'] as const
const LABEL = /^(traefik\.(http|tcp|udp)\.(\w+)\.([^.]+))(?:\.(.+))?$/i

/** Accepts the same spellings as Traefik. Returns null for any other value. */
export const parseBoolean = (value = ''): boolean | null =>
  /^(?:1|t|T|true|True|TRUE)$/.test(value) ? true : /^(?:0|f|F|false|False|FALSE)$/.test(value) ? false : null

export const splitList = (value = ''): string[] =>
  value === '' ? [] : value.split(',').map((each) => each.trim())

/** Removes the provider from a reference such as `auth@swarm`, if it refers to a definition in labels. */
export const toLocalName = (reference: string): string => reference.replace(/@(?:swarm|docker)$/, '')

export function readDefinitions(labels: Readonly<Record<string, string>>): Definition[] {
  const definitions = new Map<string, Definition & { options: Map<string, string> }>()
  // Within one service, Traefik ignores the case of names and keeps the spelling that sorts first.
  for (const key of Object.keys(labels).sort()) {
    const [, prefix = '', protocol = '', sectionName = '', name = '', option = ''] = LABEL.exec(key) ?? []
    const section = SECTIONS.find((each) => each === sectionName.toLowerCase())
    if (section === undefined) continue
    const definition = definitions.get(prefix.toLowerCase()) ?? {
      protocol: protocol.toLowerCase(),
      section,
      name,
      prefix,
      options: new Map<string, string>(),
    }
    definition.options.set(option.toLowerCase(), labels[key] ?? '')
    definitions.set(prefix.toLowerCase(), definition)
  }
  return [...definitions.values()]
}

/** Traefik's name for a router or service that the labels do not name. */
export const toDefaultName = (service: string): string =>
  service
    .split(/[^a-z\d]+/i)
    .filter(Boolean)
    .join('-')

/** The routers of one service, each with the Traefik service that it sends requests to. */
export interface Router extends Definition {
  /** Null if the router names no service and the labels define several. */
  readonly target: string | null
}

export function linkRouters(service: string, definitions: readonly Definition[]): Router[] {
  const services = Map.groupBy(
    definitions.filter(({ section }) => section === 'services'),
    ({ protocol }) => protocol,
  )
  return definitions
    .filter(({ section }) => section === 'routers')
    .map((router) => {
      const [first, second] = services.get(router.protocol) ?? []
      const implied = second === undefined ? (first?.name ?? toDefaultName(service)) : null
      return { ...router, target: router.options.get('service') || implied }
    })
}
