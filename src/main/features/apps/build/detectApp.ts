// Detects the type of app in a folder and generates a Dockerfile for it. Detection uses only the file paths
// and the contents of a few small files.
import { AppError } from '#shared/errors.ts'
import type { AppPlan, AppType, AppOverrides } from '#shared/model/apps/app.ts'
import { detectAppData } from '../detectors/persistentData.ts'
import { deno } from '../detectors/deno.ts'
import { envExampleFiles, type AppFolder, type Detect } from '../detectors/detectorHelpers.ts'
import { dotnet } from '../detectors/dotnet.ts'
import { go } from '../detectors/go.ts'
import { java } from '../detectors/java.ts'
import { nodejs } from '../detectors/nodejs.ts'
import { php } from '../detectors/php.ts'
import { python } from '../detectors/python.ts'
import { ruby } from '../detectors/ruby.ts'
import { pickHttpPort } from '#shared/compose/projectDomains.ts'
import { rust } from '../detectors/rust.ts'
import { staticSite } from '../detectors/staticSite.ts'
import { toInstructionLines } from '#shared/apps/parseDockerfile.ts'

export const composeNames = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yaml',
  'docker-compose.yml',
  'stack.yml',
]

/** Finds the HTTP port among the Dockerfile's EXPOSE ports. */
function findExposedPort(text: string): number | undefined {
  const values = new Map(
    [...text.matchAll(/^\s*(?:ARG|ENV)\s+(\w+)[= ]"?(\d+)"?\s*$/gim)].map(([, name, value]) => [name, value]),
  )
  const ports = [...text.matchAll(/^\s*EXPOSE\s+(.+)$/gim)]
    .flatMap(([, rest = '']) => rest.trim().split(/\s+/))
    .filter((port) => !port.endsWith('/udp'))
    .map((port) => Number(values.get(/^\$\{?(\w+)/.exec(port)?.[1]) ?? port.replace(/\/tcp$/, '')))
    .filter((port) => port > 0)
  return pickHttpPort(ports)
}

/** Guesses the port from the last stage's base image. */
const guessPort = (text: string): number =>
  /^FROM\s.*\b(?:nginx|httpd|caddy|apache)\b(?!-unprivileged)/i.test(
    toInstructionLines(text)
      .match(/^FROM\s.*$/gim)
      ?.at(-1) ?? '',
  )
    ? 80
    : 8080

const dockerfile: Detect = async ({ read }, overrides) => {
  const text = await read('Dockerfile')
  if (text === null) return null
  const exposed = findExposedPort(toInstructionLines(text))
  return {
    title: 'Dockerfile',
    version: '',
    port: overrides.port ?? exposed ?? guessPort(text),
    build: '',
    start: '',
    takes: [],
    dockerfile: text,
    because: exposed === undefined ? 'Dockerfile' : `Dockerfile with EXPOSE ${exposed}`,
  }
}

/**
 * The detectors are tried in this order. Node.js comes late, because projects in other languages often have
 * a package.json too.
 */
const detectors: ReadonlyArray<readonly [AppType, Detect]> = [
  ['dockerfile', dockerfile],
  ['php', php],
  ['ruby', ruby],
  ['go', go],
  ['java', java],
  ['dotnet', dotnet],
  ['rust', rust],
  ['python', python],
  ['deno', deno],
  ['nodejs', nodejs],
  ['static', staticSite],
]

/** Throws AppError `input.invalid` if no app, or no app of the requested type, is found. */
export async function detectApp(folder: AppFolder, overrides: AppOverrides = {}): Promise<AppPlan> {
  const procfileCommand = await readProcfileCommand(folder)
  // An invalid file may be unrelated to the app, so try the remaining detectors after an error. Skip the
  // static site detector in that case: it matches any index.html and would hide the error.
  const errors: AppError[] = []
  for (const [type, detect] of detectors) {
    if (type === 'static' && errors.length > 0) break
    if (overrides.type !== undefined && type !== overrides.type) continue
    // Use the Procfile only for these languages. In other languages, a Procfile refers to commands that exist
    // only on Heroku.
    const usesProcfile = type === 'nodejs' || type === 'python' || type === 'ruby'
    const found = await detect(folder, {
      ...overrides,
      start: overrides.start || (usesProcfile ? procfileCommand : undefined),
    }).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error
      errors.push(error)
      return null
    })
    if (found === null) continue
    const { needs = [], ...plan } = found
    const data = await detectAppData(folder, { type, ...plan })
    return {
      type,
      ...plan,
      variables: await detectVariables(folder, needs),
      ...(type === 'nodejs' && folder.workspace !== undefined ? { inWorkspace: true } : {}),
      ...(data === null ? {} : { data }),
    }
  }
  if (errors[0] !== undefined) throw errors[0]
  const compose = composeNames.find((name) => folder.paths.has(name))
  if (overrides.type === undefined && compose !== undefined)
    throw new AppError(
      'input.invalid',
      `This folder contains ${compose}, which defines a stack instead of a single app.`,
      {
        field: 'type',
        hint: 'Open the file as a stack, or enter a repository folder that contains a single app.',
        details: { compose },
      },
    )
  throw new AppError(
    'input.invalid',
    overrides.type === undefined
      ? 'No app was detected in this folder. It has no Dockerfile, no index.html, and no Node.js, Deno, Python, Ruby, PHP, Go, Rust, Java or .NET server.'
      : `This folder contains no ${overrides.type} app.`,
    { field: 'type', hint: 'Enter the app’s folder in the repository, or add a Dockerfile.' },
  )
}

const readProcfileCommand = async ({ read }: AppFolder): Promise<string | undefined> =>
  /^web:\s*(.+?)\s*$/m.exec((await read('Procfile')) ?? '')?.[1]

/** Whether the name suggests a secret, or the value is a URL that contains a password. */
const looksLikeSecret = (name: string, value: string): boolean =>
  /secret|passw|pass$|pwd|token|credential|private|salt|(?:^|_)(?:key|dsn|auth)(?:$|_)/i.test(name) ||
  /:\/\/[^/\s]*:[^/\s]*@/.test(value)

async function detectVariables(
  { paths, read }: AppFolder,
  needs: readonly string[],
): Promise<AppPlan['variables']> {
  const file = envExampleFiles.find((name) => paths.has(name))
  const text = file === undefined ? '' : ((await read(file)) ?? '')
  const found = new Map(needs.map((name) => [name, '']))
  for (const [, name = '', rest = ''] of text.matchAll(
    /^[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=[ \t]*(.*?)[ \t]*$/gm,
  )) {
    const [, quoted] = /^(?:"([^"]*)"|'([^']*)')/.exec(rest)?.filter((each) => each !== undefined) ?? []
    const value = quoted ?? rest.replace(/(?:^|[ \t]+)#.*$/, '')
    // The image already sets the port and listen address.
    if (!['PORT', 'HOST', 'HOSTNAME'].includes(name))
      found.set(name, looksLikeSecret(name, value) ? '' : value)
  }
  return [...found].slice(0, 200).map(([name, value]) => ({ name, value }))
}
