// Form logic for the New app page. The user's edits override the settings detected in the repository.
import type { ActionInput } from '#shared/actions/index.ts'
import { isClientVariable, findBuildSecrets } from '#shared/apps/parseDockerfile.ts'
import { cleanTypedPath, isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import type { AppPlan, AppSource, AppType, AppOverrides, RepositoryRefs } from '#shared/model/apps/app.ts'
import { volumesFor } from '#shared/apps/newAppDefaults.ts'
import type { ProxySettings } from '#shared/model/apps/proxy.ts'
import type { FieldErrors, Validated } from '#ui/form/validation.ts'
import { validateAction } from '../../actions/validateAction.ts'
import { safeDecode } from '#shared/text/strings.ts'

/** `secret` refers to an existing swarm secret. `newSecret` is a secret that is created with the app. */
export type VariableKind = 'value' | 'secret' | 'newSecret'
export interface Variable {
  readonly name: string
  readonly kind: VariableKind
  /** The variable's value or, if `kind` is `secret`, the name of the swarm secret. */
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
  /** The Dockerfile stage to build. Empty means the last stage. */
  readonly target: string
  /** Whether to commit the Dockerfile to the repository. */
  readonly saveDockerfile: boolean
  readonly replicas: number | string
  /** The memory limit in MiB. */
  readonly memory: number | string
  readonly healthCheck: string
  readonly before: string
  readonly autoDeploy: boolean
  readonly domain: string
  readonly path: string
  /** Applies only if the app has no domain. If empty, Docker assigns a port. */
  readonly publishedPort: number | string
  /** The build node's ID. If empty, a node is chosen automatically. */
  readonly buildOn: string
  /**
   * An external registry for the image. If null, the image is pushed to the swarm's built-in registry. If the
   * swarm has no registry, the image is copied to the nodes over SSH.
   */
  readonly registry: string | null
  /** Edits to the variables detected in the repository, by name. Null means the user removed the variable. */
  readonly named: Readonly<Record<string, Variable | null>>
  readonly added: readonly Variable[]
  /** Build secret values, keyed by the secret ID that the Dockerfile uses. */
  readonly buildSecrets: Readonly<Record<string, string>>
  readonly volumes: readonly VolumeRow[]
  /** Network names. */
  readonly networks: readonly string[]
  /** The Traefik settings. Used only if Traefik is set up together with the app. */
  readonly proxy: Partial<ProxySettings>
}
/** The user's changes. Omitted fields use the detected or default value. */
export type Edits = { readonly [Key in keyof Settings]?: Settings[Key] | undefined }
export interface VolumeRow {
  readonly name: string
  readonly path: string
}

/** The result of inspecting a repository with `apps.look`. */
export interface InspectedSource {
  readonly source: AppSource
  readonly plan: AppPlan
  readonly context: string
  readonly commit: string
  readonly subject: string
}

/** Derives an app name from the subfolder name, falling back to the repository name. */
export const suggestAppName = ({ url, path }: Pick<AppSource, 'url' | 'path'>): string =>
  ((path || url).replace(/\/+$/, '').split(/[/:]/).at(-1) ?? '')
    .replace(/\.git$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '')

export interface UrlCredentials {
  /** The URL with the credentials removed. */
  readonly url: string
  readonly username: string
  readonly token: string
}

/**
 * Extracts credentials from a repository URL, or returns null if it has none. The URL must not keep them,
 * because it is stored in a service label. Anyone who can view the service can read that label.
 */
export function extractCredentials(address: string): UrlCredentials | null {
  const parsed = URL.parse(address.trim())
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) return null
  const { username, password } = parsed
  // Some servers accept a token as the username, without a password.
  const token = password || (username.length >= 20 ? username : '')
  if (token === '') return null
  parsed.username = ''
  parsed.password = ''
  return { url: parsed.href, username: safeDecode(username) || 'token', token: safeDecode(token) }
}

/** Whether the repository URL looks complete, so that the form can read the repository without a click. */
export const isCompleteUrl = (url: string): boolean =>
  extractCredentials(url) === null &&
  (/^(?:https?|ssh|git):\/\/[^/\s]+\/[^\s]*[^/\s]$/i.test(url) ||
    /^[\w.-]+@[\w.-]+:[^\s]+$/.test(url) ||
    (isAbsoluteLocalPath(cleanTypedPath(url)) && /[\\/][^\s\\/]/.test(url)))

/** Selects the edits that affect the generated Dockerfile. */
export function toPlanOverrides({ type, version, port, build, start }: Edits): AppOverrides {
  return {
    ...(type === undefined ? {} : { type }),
    // A cleared field falls back to the detected value.
    ...(version?.trim() ? { version } : {}),
    ...(typeof port === 'number' ? { port } : {}),
    ...(build === undefined ? {} : { build }),
    ...(start?.trim() ? { start } : {}),
  }
}

/** Returns the detected variables with the user's edits, followed by the variables that the user added. */
export const getVariables = (
  { variables }: Pick<AppPlan, 'variables'>,
  edits: Edits,
): readonly Variable[] => [
  ...variables.flatMap(({ name, value }): Variable[] => {
    const editedVariable = edits.named?.[name]
    return editedVariable === null ? [] : [editedVariable ?? { name, kind: 'value', value }]
  }),
  ...(edits.added ?? []),
]

/** Returns the volumes that the user entered. The default is one volume for each detected data folder. */
export const getVolumes = (
  { data }: Pick<AppPlan, 'data'>,
  edits: Edits,
  app: string,
): readonly VolumeRow[] => edits.volumes ?? volumesFor(app, data?.paths ?? [])

/** Names the variable that holds a secret's file path, using the `_FILE` suffix like official Docker images. */
export const fileVariable = (name: string): string => `${name}_FILE`

export interface NewAppInput {
  readonly found: InspectedSource
  /** The detected plan with the overrides from `edits` applied. */
  readonly plan: AppPlan
  readonly edits: Edits
  readonly name: string
  readonly domain: string
  /** Maps variable names to the names of their new secrets. */
  readonly secretNames: Readonly<Record<string, string>>
  /** Settings for installing Traefik before the app. Null if Traefik is already installed or is not needed. */
  readonly proxy: ProxySettings | null
  /** False if the source folder is not a Git repository. */
  readonly hasCommits: boolean
  readonly saveDockerfile: boolean
}

export interface SaveDockerfileOption {
  /** Why the Dockerfile cannot be committed, or null if it can. */
  readonly disabledReason: string | null
}

/**
 * Returns the state of the "Save Dockerfile to the repository" switch. Returns null to hide the switch if the
 * source already has a Dockerfile or is not a Git repository.
 */
export function getSaveDockerfileOption(
  { plan, source }: InspectedSource,
  refs: RepositoryRefs | undefined,
  isDemo: boolean,
): SaveDockerfileOption | null {
  if (plan.type === 'dockerfile' || refs?.branches.length === 0) return null
  if (isDemo) return { disabledReason: 'The demo swarm cannot commit to repositories' }
  if (plan.inWorkspace)
    return { disabledReason: 'This app is part of a workspace and is built from the repository root' }
  const isBranch = source.ref === '' || refs === undefined || refs.branches.includes(source.ref)
  return { disabledReason: isBranch ? null : `${source.ref} is not a branch` }
}

/**
 * Clears the user's build settings. Call this after committing the Dockerfile, which now contains those
 * settings.
 */
export const withoutDockerfileEdits = (edits: Edits): Edits => ({
  ...edits,
  type: undefined,
  version: undefined,
  build: undefined,
  start: undefined,
  dockerfile: undefined,
  target: undefined,
  saveDockerfile: undefined,
})

export function toDeployAction(input: NewAppInput): Validated<ActionInput> {
  const { found, plan, edits, name, domain, secretNames, proxy, hasCommits, saveDockerfile } = input
  const dockerfile = edits.dockerfile ?? plan.dockerfile
  const buildSecrets = findBuildSecrets(dockerfile)
  const variables = getVariables(plan, edits).filter((each) => each.name !== '')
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
    // Save an edited Dockerfile with the app so that later builds use it too.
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
    volumes: getVolumes(plan, edits, name),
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

/**
 * Prepares the action for a preview request. Removes sensitive values, which the preview does not need.
 * Also removes secrets that have not been created yet, because the preview would reject them.
 */
export const toPreviewAction = (action: ActionInput, newSecrets: readonly string[]): ActionInput =>
  action.kind === 'app.deploy'
    ? {
        ...action,
        env: Object.fromEntries(Object.keys(action.env ?? {}).map((name) => [name, ''])),
        buildSecrets: Object.fromEntries(Object.keys(action.buildSecrets ?? {}).map((name) => [name, '…'])),
        secrets: (action.secrets ?? []).filter((name) => !newSecrets.includes(name)),
      }
    : action

export const getProxySettings = ({ proxy }: Edits, managers: readonly string[]): ProxySettings => ({
  node: managers[0] ?? '',
  email: '',
  staging: false,
  redirect: true,
  domain: '',
  ...proxy,
})

export interface FormProblem {
  readonly text: string
  /** Variables without a value, which the user can omit with one click. */
  readonly variables: readonly string[]
}

export interface FormSnapshot {
  readonly dockerfile: string
  readonly variables: readonly Variable[]
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly name: string
  /** True if another service already has the app's name. */
  readonly isTaken: boolean
  readonly proxy: ProxySettings | null
}

/** Returns the first problem that prevents creating the app, or null. */
export function findFormProblem({
  dockerfile,
  variables,
  edits,
  errors,
  name,
  isTaken,
  proxy,
}: FormSnapshot): FormProblem | null {
  const problem = (text: string): FormProblem => ({ text, variables: [] })
  if (name === '') return problem('The app has no name')
  if (isTaken) return problem(`A service named ${name} already exists`)
  if (variables.some((each) => each.name.trim() === '')) return problem('A variable has no name')
  const emptyVariables = variables.filter(({ value }) => value === '').map((each) => each.name)
  const [first, ...others] = emptyVariables
  if (first !== undefined) {
    const text =
      others.length === 0 ? `${first} has no value` : `${first} and ${others.length} more have no value`
    return { text, variables: emptyVariables }
  }
  const publicSecret = variables.find(({ name: each, kind }) => kind !== 'value' && isClientVariable(each))
  if (publicSecret !== undefined)
    return problem(`${publicSecret.name} is embedded in the app’s client-side code, so it cannot be a secret`)
  const secret = findBuildSecrets(dockerfile).find((each) => !edits.buildSecrets?.[each])
  if (secret !== undefined) return problem(`The build secret ${secret} has no value`)
  if (proxy?.email === '') return problem('Let’s Encrypt needs an email address')
  if (edits.registry === '') return problem('The registry address is missing')
  const error = Object.entries(errors).findLast(([path]) => !path.includes('.'))
  if (error === undefined) return null
  const [field, reason] = error
  return problem(`${fieldLabels[field] ?? 'Settings'}: ${reason.replace(/\.$/, '')}`)
}

/** Maps each field of the deploy action to its label in the form, for use in validation messages. */
const fieldLabels: Readonly<Record<string, string>> = {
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

export interface NewSecretsInput {
  readonly app: string
  readonly variables: readonly Variable[]
  /** Names of the swarm's existing secrets. */
  readonly names: readonly string[]
  /** Secrets already created for this app. */
  readonly created: readonly NewSecret[]
}

/** Returns the secrets to create for the app, each with a unique name. */
export const planNewSecrets = ({ app, variables, names, created }: NewSecretsInput): NewSecret[] =>
  variables.flatMap(({ name: variable, kind, value: text }) => {
    if (kind !== 'newSecret' || text === '') return []
    const existingSecret = created.find((each) => each.variable === variable && each.text === text)
    const takenNames = new Set([...names, ...created.map(({ name }) => name)])
    return [
      existingSecret ?? {
        variable,
        text,
        name: findUnusedName(`${app}_${variable.toLowerCase()}`, takenNames),
      },
    ]
  })

function findUnusedName(input: string, takenNames: ReadonlySet<string>): string {
  const name = input.replaceAll(/[^\w.-]/g, '_').slice(0, 60)
  const withSuffix = (suffix: number): string =>
    takenNames.has(`${name}_${suffix}`) ? withSuffix(suffix + 1) : `${name}_${suffix}`
  return takenNames.has(name) ? withSuffix(2) : name
}

export const toCreateSecretAction = ({ name, text }: NewSecret): ActionInput => ({
  kind: 'secret.create',
  name,
  data: { from: 'text', text },
})
