// What a new app is made of: what its repository says, and what was set by hand, which always wins. Pure.
import type { ActionInput } from '../../../../shared/actions/index.ts'
import { isForPages, secretsUsed } from '../../../../shared/apps/dockerfileParts.ts'
import { cleanTypedPath, isAbsoluteLocalPath } from '../../../../shared/text/localPath.ts'
import type { AppPlan, AppSource, AppType, AppWishes, RepositoryRefs } from '../../../../shared/model/app.ts'
import { volumesFor } from '../../../../shared/apps/newAppDefaults.ts'
import type { ProxySettings } from '../../../../shared/model/proxy.ts'
import type { FieldErrors, Validated } from '../../../ui/form/validation.ts'
import { validateAction } from '../../actions/validateAction.ts'

/** Where a variable has its value from. `newSecret`: made when the app is created. */
export type VariableKind = 'value' | 'secret' | 'newSecret'
export interface Variable {
  readonly name: string
  readonly kind: VariableKind
  /** For `secret`, its name in the swarm. */
  readonly value: string
}

interface Settings {
  readonly name: string
  readonly type: AppType
  readonly version: string
  readonly port: number | string
  readonly build: string
  readonly start: string
  readonly dockerfile: string
  /** The stage of it that becomes the image; empty: the last one. */
  readonly target: string
  /** It is committed in the repository. */
  readonly saveDockerfile: boolean
  readonly replicas: number | string
  /** MiB. */
  readonly memory: number | string
  readonly healthCheck: string
  readonly before: string
  readonly autoDeploy: boolean
  readonly domain: string
  readonly path: string
  /** Without a domain; empty: Docker chooses one. */
  readonly publishedPort: number | string
  /** Id of the node; empty: chosen by itself. */
  readonly buildOn: string
  /** Null: images reach the nodes over SSH. */
  readonly registry: string | null
  /** By their names in `.env.example`; null: left out. */
  readonly named: Readonly<Record<string, Variable | null>>
  readonly added: readonly Variable[]
  /** By the names that the Dockerfile has for them. */
  readonly buildSecrets: Readonly<Record<string, string>>
  readonly volumes: readonly VolumeRow[]
  /** By name. */
  readonly networks: readonly string[]
  /** For a Traefik that is set up with the app. */
  readonly proxy: Partial<ProxySettings>
}
/** What was set by hand. What is left out follows the repository, or has its usual value. */
export type Edits = { readonly [Key in keyof Settings]?: Settings[Key] | undefined }
export interface VolumeRow {
  readonly name: string
  readonly path: string
}

/** What `apps.look` found. */
export interface Found {
  readonly source: AppSource
  readonly plan: AppPlan
  readonly context: string
  readonly commit: string
  readonly subject: string
}

/** The repository's own name, or that of the folder in it. */
export const nameOf = ({ url, path }: Pick<AppSource, 'url' | 'path'>): string =>
  ((path || url).replace(/\/+$/, '').split(/[/:]/).at(-1) ?? '')
    .replace(/\.git$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '')

export interface AddressWithLogin {
  /** Without it. */
  readonly url: string
  readonly username: string
  readonly token: string
}

/**
 * The login that stands in an address; null where there is none. It must not stay there: an app's service tells its repository
 * to whoever may look at services.
 */
export function loginIn(address: string): AddressWithLogin | null {
  const parsed = URL.parse(address.trim())
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) return null
  const { username, password } = parsed
  // Some servers take a token as the user, without a password.
  const token = password || (username.length >= 20 ? username : '')
  if (token === '') return null
  parsed.username = ''
  parsed.password = ''
  return { url: parsed.href, username: decoded(username) || 'token', token: decoded(token) }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Whether an address is whole enough to be read without being asked to. */
export const isWhole = (url: string): boolean =>
  loginIn(url) === null &&
  (/^(?:https?|ssh|git):\/\/[^/\s]+\/[^\s]*[^/\s]$/i.test(url) ||
    /^[\w.-]+@[\w.-]+:[^\s]+$/.test(url) ||
    (isAbsoluteLocalPath(cleanTypedPath(url)) && /[\\/][^\s\\/]/.test(url)))

/** What a change of these fields asks of the plan. */
export function wishesIn({ type, version, port, build, start }: Edits): AppWishes {
  return {
    ...(type === undefined ? {} : { type }),
    // Emptied, they follow the repository again.
    ...(version?.trim() ? { version } : {}),
    ...(typeof port === 'number' ? { port } : {}),
    ...(build === undefined ? {} : { build }),
    ...(start?.trim() ? { start } : {}),
  }
}

/** Those that the repository names, as they were changed, and those that were added. */
export const variablesIn = ({ variables }: Pick<AppPlan, 'variables'>, edits: Edits): readonly Variable[] => [
  ...variables.flatMap(({ name, value }): Variable[] => {
    const changed = edits.named?.[name]
    return changed === null ? [] : [changed ?? { name, kind: 'value', value }]
  }),
  ...(edits.added ?? []),
]

/** An app that keeps data in folders that are known gets a volume for each. */
export const volumesIn = ({ data }: Pick<AppPlan, 'data'>, edits: Edits, app: string): readonly VolumeRow[] =>
  edits.volumes ?? volumesFor(app, data?.paths ?? [])

/** The variable that names a secret's file, as official images read it. */
export const fileVariable = (name: string): string => `${name}_FILE`

export interface Wanted {
  readonly found: Found
  /** What was found, with the wishes of `edits`. */
  readonly plan: AppPlan
  readonly edits: Edits
  readonly name: string
  readonly domain: string
  /** The names of new secrets by their variables. */
  readonly secretNames: Readonly<Record<string, string>>
  /** Of the Traefik that is set up first; null where one runs, or none is needed. */
  readonly proxy: ProxySettings | null
  /** False for a folder without Git. */
  readonly hasCommits: boolean
  readonly saveDockerfile: boolean
}

export interface Saving {
  /** Why nothing can be committed there; null: it can. */
  readonly why: string | null
}

/** Whether the Dockerfile can be committed in the repository; null where there is one, or no Git. */
export function savingIn(
  { plan, source }: Found,
  refs: RepositoryRefs | undefined,
  isDemo: boolean,
): Saving | null {
  if (plan.type === 'dockerfile' || refs?.branches.length === 0) return null
  if (isDemo) return { why: 'The demo swarm changes no repository' }
  if (plan.inWorkspace)
    return { why: 'It is built with the whole workspace, from the root of the repository' }
  const isBranch = source.ref === '' || refs === undefined || refs.branches.includes(source.ref)
  return { why: isBranch ? null : `${source.ref} is no branch` }
}

/** Without what the Dockerfile says that was saved: the repository has it now. */
export const withoutDockerfile = (edits: Edits): Edits => ({
  ...edits,
  type: undefined,
  version: undefined,
  build: undefined,
  start: undefined,
  dockerfile: undefined,
  target: undefined,
  saveDockerfile: undefined,
})

/** The deploy of all that, or what is wrong at which field. */
export function deployOf(wanted: Wanted): Validated<ActionInput> {
  const { found, plan, edits, name, domain, secretNames, proxy, hasCommits, saveDockerfile } = wanted
  const dockerfile = edits.dockerfile ?? plan.dockerfile
  const buildSecrets = secretsUsed(dockerfile)
  const variables = variablesIn(plan, edits).filter((each) => each.name !== '')
  const secretOf = ({ kind, name, value }: Variable): string =>
    kind === 'secret' ? value : (secretNames[name] ?? '')
  const secrets = variables.filter(({ kind, value }) => kind !== 'value' && value !== '')
  const { memory = '', path = '', publishedPort = '' } = edits
  return validateAction({
    kind: 'app.deploy',
    app: name,
    source: found.source,
    context: found.context,
    commit: found.commit,
    subject: found.subject.slice(0, 500),
    type: plan.type,
    dockerfile,
    // Later versions are built with what was changed here, too.
    keepsDockerfile: dockerfile !== found.plan.dockerfile,
    ...(edits.target === undefined ? {} : { target: edits.target }),
    saveDockerfile,
    port: edits.port ?? plan.port,
    ...(edits.replicas === undefined ? {} : { replicas: edits.replicas }),
    env: Object.fromEntries(
      variables.map((each) =>
        each.kind === 'value'
          ? [each.name, each.value]
          : [fileVariable(each.name), `/run/secrets/${secretOf(each)}`],
      ),
    ),
    secrets: [...new Set(secrets.map(secretOf))],
    ...(buildSecrets.length === 0
      ? {}
      : {
          buildSecrets: Object.fromEntries(
            buildSecrets.map((each) => [each, edits.buildSecrets?.[each] ?? '']),
          ),
        }),
    volumes: volumesIn(plan, edits, name),
    networks: edits.networks ?? [],
    memoryLimit: memory === '' ? 0 : Number(memory) * 1024 * 1024,
    ...(edits.healthCheck === undefined ? {} : { healthCheck: edits.healthCheck }),
    address: { domains: domain === '' ? [] : [domain], path: path === '/' ? '' : path },
    ...(domain !== '' || publishedPort === '' ? {} : { publishedPort }),
    ...(proxy === null ? {} : { proxy }),
    before: edits.before ?? '',
    autoDeploy: hasCommits && (edits.autoDeploy ?? true),
    buildOn: edits.buildOn ?? '',
    registry: edits.registry ?? '',
  })
}

/** The same for the preview, which needs no values of variables and refuses secrets that are not there yet. */
export const previewedOf = (action: ActionInput, newSecrets: readonly string[]): ActionInput =>
  action.kind === 'app.deploy'
    ? {
        ...action,
        env: Object.fromEntries(Object.keys(action.env ?? {}).map((name) => [name, ''])),
        buildSecrets: Object.fromEntries(Object.keys(action.buildSecrets ?? {}).map((name) => [name, '…'])),
        secrets: (action.secrets ?? []).filter((name) => !newSecrets.includes(name)),
      }
    : action

/** Certificates for testing come first: Let's Encrypt limits how often others may fail. */
export const proxyIn = ({ proxy }: Edits, managers: readonly string[]): ProxySettings => ({
  node: managers[0] ?? '',
  email: '',
  staging: true,
  redirect: true,
  domain: '',
  ...proxy,
})

export interface Missing {
  readonly text: string
  /** Variables without a value, which can be left out at once. */
  readonly variables: readonly string[]
}

export interface Given {
  readonly dockerfile: string
  readonly variables: readonly Variable[]
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly name: string
  /** Another service is called so. */
  readonly isTaken: boolean
  readonly proxy: ProxySettings | null
}

/** What keeps an app from being created, in words; null where nothing does. */
export function missingIn({
  dockerfile,
  variables,
  edits,
  errors,
  name,
  isTaken,
  proxy,
}: Given): Missing | null {
  const one = (text: string): Missing => ({ text, variables: [] })
  if (name === '') return one('The app has no name')
  if (isTaken) return one(`There is a service ${name} already`)
  if (variables.some((each) => each.name.trim() === '')) return one('A variable has no name')
  const variablesWithout = variables.filter(({ value }) => value === '').map((each) => each.name)
  const [first, ...others] = variablesWithout
  if (first !== undefined) {
    const text =
      others.length === 0 ? `${first} has no value` : `${first} and ${others.length} more have no value`
    return { text, variables: variablesWithout }
  }
  const sealed = variables.find(({ name: each, kind }) => kind !== 'value' && isForPages(each))
  if (sealed !== undefined) return one(`${sealed.name} is written into the pages: it can only be a value`)
  const secret = secretsUsed(dockerfile).find((each) => !edits.buildSecrets?.[each])
  if (secret !== undefined) return one(`The build secret ${secret} has no value`)
  if (proxy?.email === '') return one('Let’s Encrypt needs an e-mail address')
  if (edits.registry === '') return one('The registry has no address')
  const error = Object.entries(errors).findLast(([path]) => !path.includes('.'))
  if (error === undefined) return null
  const [field, reason] = error
  return one(`${labels[field] ?? 'Settings'}: ${reason.replace(/\.$/, '')}`)
}

/** Of the fields, by what the action calls them. */
const labels: Readonly<Record<string, string>> = {
  app: 'Name',
  port: 'Port',
  replicas: 'Replicas',
  memoryLimit: 'Memory limit',
  healthCheck: 'Health check',
  env: 'Environment',
  volumes: 'Volumes',
  networks: 'Networks',
  address: 'Address',
  publishedPort: 'Published port',
  registry: 'Registry',
  proxy: 'Traefik',
}

export const withoutVariables = (edits: Edits, names: readonly string[]): Edits => ({
  ...edits,
  named: { ...edits.named, ...Object.fromEntries(names.map((name) => [name, null])) },
  added: edits.added?.filter(({ name }) => !names.includes(name)),
})

export interface NewSecret {
  readonly variable: string
  readonly name: string
  readonly text: string
}

export interface Secretive {
  readonly app: string
  readonly variables: readonly Variable[]
  /** Of the secrets that the swarm has. */
  readonly names: readonly string[]
  /** Those that were made for this app already. */
  readonly made: readonly NewSecret[]
}

/** The secrets that an app needs to be made, each with a name that no other has. */
export const newSecretsIn = ({ app, variables, names, made }: Secretive): NewSecret[] =>
  variables.flatMap(({ name: variable, kind, value: text }) => {
    if (kind !== 'newSecret' || text === '') return []
    const known = made.find((each) => each.variable === variable && each.text === text)
    const taken = new Set([...names, ...made.map(({ name }) => name)])
    return [known ?? { variable, text, name: freeName(`${app}_${variable.toLowerCase()}`, taken) }]
  })

function freeName(wanted: string, taken: ReadonlySet<string>): string {
  const name = wanted.replaceAll(/[^\w.-]/g, '_').slice(0, 60)
  const numbered = (at: number): string => (taken.has(`${name}_${at}`) ? numbered(at + 1) : `${name}_${at}`)
  return taken.has(name) ? numbered(2) : name
}

export const createSecret = ({ name, text }: NewSecret): ActionInput => ({
  kind: 'secret.create',
  name,
  data: { from: 'text', text },
})
