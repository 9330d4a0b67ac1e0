// Manages third-party template catalogs, which users add by Git URL. Each catalog's template files are cached
// in one JSON file, which is refreshed when the repository has a new commit.
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { z, ZodError } from 'zod'
import { AppError } from '#shared/errors.ts'
import { listRegularFiles } from '#core/platform/listRegularFiles.ts'
import { catalogSource, type Catalog, type CatalogSource } from '#shared/model/apps/template.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import { decodeTextFile } from '#core/platform/textFiles.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { getHeadCommit, getLatestCommit } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { isLocalRepository, redactUrl } from '#core/git/gitAddress.ts'
import { readStackFolder } from '../files/readStackFolder.ts'
import { parseDokployTemplate } from './dokploy.ts'
import { parsePortainerCatalog, type ReadStack } from './portainer.ts'
import { digestOf, type Template } from './template.ts'

const storedCatalog = catalogSource.extend({
  commit: z.string(),
  readAt: z.string(),
  /** File contents by path in the repository. */
  files: z.record(z.string(), z.string()),
})
type StoredCatalog = z.infer<typeof storedCatalog>

interface LoadedCatalog {
  readonly catalog: Catalog
  readonly templates: readonly Template[]
}

const MAX_FILE_BYTES = 8 * 1024 ** 2
const MAX_TOTAL_BYTES = 64 * 1024 ** 2
const REFRESH_AFTER_MS = 24 * 3_600_000
const RETRY_AFTER_MS = 3_600_000

interface CatalogDeps {
  readonly dataDir: string
  readonly git: GitDeps
  readonly log: Log
}

export class Catalogs {
  readonly #deps: CatalogDeps
  readonly #folder: string
  /** Parsed catalogs by file path. An entry is valid until the file's modification time changes. */
  readonly #cache = new Map<
    string,
    { readonly changedAt: number; readonly read: Promise<LoadedCatalog | null> }
  >()
  readonly #failures = new Map<string, string>()
  /** The time of the last background refresh attempt, by URL. */
  readonly #triedAt = new Map<string, number>()
  readonly #templateRepositories = new Set<string>()

  constructor(deps: CatalogDeps) {
    this.#deps = deps
    this.#folder = join(deps.dataDir, 'catalogues')
  }

  /** Sorted by URL. */
  async all(): Promise<readonly LoadedCatalog[]> {
    const names = await readdir(this.#folder).catch(() => [])
    const entries = await Promise.all(
      names.filter((name) => name.endsWith('.json')).map((name) => this.#load(join(this.#folder, name))),
    )
    return entries
      .flatMap((read) => (read === null ? [] : [this.#withFailure(read)]))
      .toSorted((a, b) => a.catalog.url.localeCompare(b.catalog.url))
  }

  /** Throws a `git.*` error if cloning fails, and `input.invalid` if the repository has no usable templates. */
  async add(input: CatalogSource, signal: AbortSignal): Promise<Catalog> {
    // Credentials in the URL are used once and never stored.
    const source = { ...input, url: input.url.replace(/^(https?:\/\/)[^/@]*@/i, '$1') }
    const { files, commit } = await fetchCatalogFiles(input, this.#deps.git, signal)
    const stored: StoredCatalog = { ...source, commit, files, readAt: new Date().toISOString() }
    const { catalog, templates } = await parseCatalog(stored, this.#readStack)
    const [first] = catalog.leftOut
    if (templates.length === 0)
      throw new AppError('input.invalid', `${redactUrl(source.url)} has no usable templates.`, {
        field: 'url',
        hint: first === undefined ? 'Check the address and the path.' : `${first.id}: ${first.reason}`,
      })
    await this.#save(stored)
    return catalog
  }

  async #save(stored: StoredCatalog): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const path = this.#pathOf(stored.url)
    // Write atomically, because the desktop app and the browser host may both read this file.
    await writeFile(`${path}.new`, JSON.stringify(stored), { mode: 0o600 })
    await rename(`${path}.new`, path)
    this.#failures.delete(stored.url)
  }

  async remove(url: string): Promise<void> {
    await rm(this.#pathOf(url), { force: true })
  }

  /** Reloads the catalog if its repository has a new commit. Throws the same errors as `add`. */
  async refresh(url: string, signal: AbortSignal): Promise<void> {
    const stored = await this.#readStored(this.#pathOf(url))
    if (stored === null) return
    try {
      const isSame = await getLatestCommit(stored, this.#deps.git, signal).then(
        (commit) => commit === stored.commit,
        (error: unknown) => {
          // A local folder may not be a Git repository. Without a commit to compare, always reload it.
          if (isLocalRepository(url)) return false
          throw error
        },
      )
      if (isSame) await this.#save({ ...stored, readAt: new Date().toISOString() })
      else await this.add(stored, signal)
    } catch (error) {
      this.#failures.set(url, errorMessage(error))
      throw error
    }
  }

  /** Starts a background refresh of catalogs that have not been checked for a day. */
  refreshStale(catalogs: readonly LoadedCatalog[]): void {
    const now = Date.now()
    for (const { catalog } of catalogs) {
      const { url, readAt } = catalog
      if (now - Date.parse(readAt) < REFRESH_AFTER_MS) continue
      if (now - (this.#triedAt.get(url) ?? 0) < RETRY_AFTER_MS) continue
      this.#triedAt.set(url, now)
      this.refresh(url, abortAfter(RETRY_AFTER_MS)).catch((error: unknown) => {
        this.#deps.log('warn', 'Could not refresh a template catalog', {
          url: redactUrl(url),
          error,
        })
      })
    }
  }

  /** Only admins add catalogs, so any operator may deploy from the repository of a template. */
  hasReadTemplateFrom(url: string): boolean {
    return this.#templateRepositories.has(url)
  }

  #withFailure({ catalog, templates }: LoadedCatalog): LoadedCatalog {
    return { templates, catalog: { ...catalog, error: this.#failures.get(catalog.url) ?? null } }
  }

  readonly #readStack: ReadStack = ({ url, path }, signal) =>
    withClone({ url, ref: '', path }, this.#deps.git, signal, async (target, root, _git, index) => {
      const source = await readStackFolder(target, signal, root, index)
      const { commit } = await getHeadCommit(root, this.#deps.git, signal)
      this.#templateRepositories.add(url)
      return { ...source, git: { url, ref: '', path, commit } }
    })

  readonly #pathOf = (url: string): string => join(this.#folder, `${digestOf(url)}.json`)

  async #readStored(path: string): Promise<StoredCatalog | null> {
    const text = await readFile(path, 'utf8').catch(() => null)
    return text === null ? null : storedCatalog.parse(JSON.parse(text))
  }

  async #load(path: string): Promise<LoadedCatalog | null> {
    const changedAt = (await stat(path).catch(() => null))?.mtimeMs
    if (changedAt === undefined) return null
    const cached = this.#cache.get(path)
    if (cached?.changedAt === changedAt) return cached.read
    const read = this.#readStored(path)
      .then((stored) => (stored === null ? null : parseCatalog(stored, this.#readStack)))
      .catch((error: unknown) => {
        this.#deps.log('warn', 'Could not read a cached template catalog', { path, error })
        return null
      })
    this.#cache.set(path, { changedAt, read })
    return read
  }
}

/** Supports both the Portainer and the Dokploy format. */
async function fetchCatalogFiles(
  { url, ref, path }: CatalogSource,
  git: GitDeps,
  signal: AbortSignal,
): Promise<Pick<StoredCatalog, 'files' | 'commit'>> {
  return withClone({ url, ref, path }, git, signal, async (target, root, _git, { textLinks }) => {
    const isFile = (await stat(target)).isFile()
    // Read only regular files, because a symbolic link may point outside the clone.
    const entries = isFile ? [] : await listRegularFiles(target)
    const templatePaths = isFile
      ? ['']
      : entries
          .map((each) => join(each.parentPath, each.name))
          .filter((file) => !textLinks.has(file))
          .map((file) => relativePosixPath(target, file))
          .filter(isTemplateFile)
    const files: Record<string, string> = {}
    let bytes = 0
    for (const name of templatePaths) {
      signal.throwIfAborted()
      const fullPath = join(target, name)
      const { size } = await stat(fullPath)
      bytes += size
      if (size > MAX_FILE_BYTES || bytes > MAX_TOTAL_BYTES)
        throw new AppError(
          'input.invalid',
          'The templates are too large. The limit is 8 MiB per file and 64 MiB in total.',
          {
            field: 'path',
          },
        )
      // Normalize Windows line endings and encodings, which would break a template's scripts in a container.
      files[name === '' ? basename(target) : name] = decodeTextFile(await readFile(fullPath))
    }
    if (templatePaths.length === 0)
      throw new AppError('input.invalid', `There are no templates in ${redactUrl(url)}.`, {
        field: 'url',
        hint: 'A catalog needs a templates.json (Portainer format), or one folder per app with docker-compose.yml and template.toml (Dokploy format).',
      })
    return { files, commit: (await getHeadCommit(root, git, signal)).commit }
  })
}

const isTemplateFile = (path: string): boolean =>
  !/(?:^|\/)(?:\.git|node_modules)\//.test(path) &&
  (/^templates(?:-2\.0)?\.json$/.test(path) ||
    /\/(?:template\.toml|meta\.json|docker-compose\.ya?ml)$/.test(path))

/** Invalid templates are skipped. `catalog.leftOut` lists them with the reason. */
async function parseCatalog(
  { url, ref, path, readAt, files }: StoredCatalog,
  readStack: ReadStack,
): Promise<LoadedCatalog> {
  const templates: Template[] = []
  const leftOut: { id: string; reason: string }[] = []
  const addTemplate = async (id: string, read: () => Template): Promise<void> => {
    // Yield to the event loop, so that parsing hundreds of templates does not block the app.
    await setImmediate()
    try {
      templates.push(read())
    } catch (error) {
      leftOut.push({ id, reason: describeParseError(error) })
    }
  }
  for (const [name, content] of Object.entries(files)) {
    const folder = /^(.*?)\/?template\.toml$/.exec(name)?.[1]
    if (folder !== undefined) {
      const folderName = basename(folder)
      const id = templates.some(({ entry }) => entry.id === folderName) ? folder : folderName
      const compose = files[`${folder}/docker-compose.yml`] ?? files[`${folder}/docker-compose.yaml`]
      await addTemplate(id, () => {
        if (compose === undefined) throw new Error('The template has no docker-compose.yml.')
        return parseDokployTemplate({ id, compose, toml: content, meta: files[`${folder}/meta.json`] }, url)
      })
    } else if (name.endsWith('.json') && !name.endsWith('meta.json')) {
      try {
        for (const { id, template } of parsePortainerCatalog(content, url, readStack))
          // Skip duplicates, because a template may be in both templates.json and templates-2.0.json.
          if (!templates.some(({ entry }) => entry.id === id)) await addTemplate(id, template)
      } catch (error) {
        leftOut.push({ id: name, reason: describeParseError(error) })
      }
    }
  }
  templates.sort((a, b) => a.entry.name.localeCompare(b.entry.name))
  return {
    templates,
    catalog: { url, ref, path, readAt, templates: templates.length, leftOut, error: null },
  }
}

function describeParseError(error: unknown): string {
  const [first] = error instanceof ZodError ? error.issues : []
  if (first !== undefined) return `${first.path.join('.') || 'The file'}: ${first.message}`
  const message = errorMessage(error)
  return message.split('\n')[0]?.slice(0, 300) ?? ''
}
