// Template catalogs that were added by Git URL. The template files of each catalog are cached in one JSON file,
// which is refreshed when the repository has a new commit.
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { z, ZodError } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { catalogueSource, type Catalogue, type CatalogueSource } from '../../../../shared/model/template.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import type { Log } from '../../../core/deps.ts'
import { relativePosixPath } from '../../../core/platform/paths.ts'
import { decodeTextFile } from '../../../core/platform/textFiles.ts'
import { commitIn, newestCommit, withClone, type GitDeps } from '../../../core/git/cloneGit.ts'
import { isLocalRepository, shown } from '../../../core/git/gitAddress.ts'
import { readStackFolder } from '../files/readStackFolder.ts'
import { dokployTemplate } from './dokploy.ts'
import { portainerEntries, type ReadStack } from './portainer.ts'
import { digestOf, type Template } from './template.ts'

const keptCatalogue = catalogueSource.extend({
  commit: z.string(),
  readAt: z.string(),
  /** File contents by path in the repository. */
  files: z.record(z.string(), z.string()),
})
type KeptCatalogue = z.infer<typeof keptCatalogue>

interface Read {
  readonly catalogue: Catalogue
  readonly templates: readonly Template[]
}

const mostFileBytes = 8 * 1024 ** 2
const mostBytes = 64 * 1024 ** 2
const refreshAfterMs = 24 * 3_600_000
const retryAfterMs = 3_600_000

interface Parts {
  readonly dataDir: string
  readonly git: GitDeps
  readonly log: Log
}

export class Catalogues {
  readonly #parts: Parts
  readonly #folder: string
  /** By file path. An entry is valid until the file's modification time changes. */
  readonly #read = new Map<string, { readonly changedAt: number; readonly read: Promise<Read | null> }>()
  readonly #failures = new Map<string, string>()
  /** The time of the last background refresh attempt, by URL. */
  readonly #triedAt = new Map<string, number>()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#folder = join(parts.dataDir, 'catalogues')
  }

  /** Sorted by URL. */
  async all(): Promise<readonly Read[]> {
    const names = await readdir(this.#folder).catch(() => [])
    const found = await Promise.all(
      names.filter((name) => name.endsWith('.json')).map((name) => this.#one(join(this.#folder, name))),
    )
    return found
      .flatMap((read) => (read === null ? [] : [this.#withFailure(read)]))
      .toSorted((a, b) => a.catalogue.url.localeCompare(b.catalogue.url))
  }

  /** Errors: `git.*`, or `input.invalid` for `url` or `path` if there are no templates. */
  async add(given: CatalogueSource, signal: AbortSignal): Promise<Catalogue> {
    // Credentials in the URL are used once and never stored.
    const source = { ...given, url: given.url.replace(/^(https?:\/\/)[^/@]*@/i, '$1') }
    const { files, commit } = await filesOf(given, this.#parts.git, signal)
    const kept: KeptCatalogue = { ...source, commit, files, readAt: new Date().toISOString() }
    const { catalogue, templates } = await readCatalogue(kept, this.#readStack)
    const [first] = catalogue.leftOut
    if (templates.length === 0)
      throw new AppError('input.invalid', `${shown(source.url)} has no usable templates.`, {
        field: 'url',
        hint: first === undefined ? 'Check the address and the path.' : `${first.id}: ${first.reason}`,
      })
    await this.#keep(kept)
    return catalogue
  }

  async #keep(kept: KeptCatalogue): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const path = this.#pathOf(kept.url)
    // Write atomically, because the desktop app and the server may both read this file.
    await writeFile(`${path}.new`, JSON.stringify(kept), { mode: 0o600 })
    await rename(`${path}.new`, path)
    this.#failures.delete(kept.url)
  }

  async remove(url: string): Promise<void> {
    await rm(this.#pathOf(url), { force: true })
  }

  /** Reloads the catalog if its repository has a new commit. Throws the same errors as `add`. */
  async refresh(url: string, signal: AbortSignal): Promise<void> {
    const kept = await this.#kept(this.#pathOf(url))
    if (kept === null) return
    try {
      const isSame = await newestCommit(kept, this.#parts.git, signal).then(
        (commit) => commit === kept.commit,
        (error: unknown) => {
          // A plain folder has no commit to compare, so always reload it.
          if (isLocalRepository(url)) return false
          throw error
        },
      )
      if (isSame) await this.#keep({ ...kept, readAt: new Date().toISOString() })
      else await this.add(kept, signal)
    } catch (error) {
      this.#failures.set(url, errorMessage(error))
      throw error
    }
  }

  /** Starts a background refresh of catalogs that have not been checked for a day. */
  refreshOld(all: readonly Read[]): void {
    const now = Date.now()
    for (const { catalogue } of all) {
      const { url, readAt } = catalogue
      if (now - Date.parse(readAt) < refreshAfterMs) continue
      if (now - (this.#triedAt.get(url) ?? 0) < retryAfterMs) continue
      this.#triedAt.set(url, now)
      this.refresh(url, AbortSignal.timeout(retryAfterMs)).catch((error: unknown) => {
        this.#parts.log('warn', 'Could not refresh a template catalog', {
          url: shown(url),
          error,
        })
      })
    }
  }

  #withFailure({ catalogue, templates }: Read): Read {
    return { templates, catalogue: { ...catalogue, error: this.#failures.get(catalogue.url) ?? null } }
  }

  readonly #readStack: ReadStack = ({ url, path }, signal) =>
    withClone({ url, ref: '', path }, this.#parts.git, signal, async (at, root, _git, index) => {
      const source = await readStackFolder(at, signal, root, index)
      const { commit } = await commitIn(root, this.#parts.git, signal)
      return { ...source, git: { url, ref: '', path, commit } }
    })

  readonly #pathOf = (url: string): string => join(this.#folder, `${digestOf(url)}.json`)

  async #kept(path: string): Promise<KeptCatalogue | null> {
    const text = await readFile(path, 'utf8').catch(() => null)
    return text === null ? null : keptCatalogue.parse(JSON.parse(text))
  }

  async #one(path: string): Promise<Read | null> {
    const changedAt = (await stat(path).catch(() => null))?.mtimeMs
    if (changedAt === undefined) return null
    const known = this.#read.get(path)
    if (known?.changedAt === changedAt) return known.read
    const read = this.#kept(path)
      .then((kept) => (kept === null ? null : readCatalogue(kept, this.#readStack)))
      .catch((error: unknown) => {
        this.#parts.log('warn', 'Could not read a cached template catalog', { path, error })
        return null
      })
    this.#read.set(path, { changedAt, read })
    return read
  }
}

/** Supports both the Portainer and the Dokploy format. */
async function filesOf(
  { url, ref, path }: CatalogueSource,
  git: GitDeps,
  signal: AbortSignal,
): Promise<Pick<KeptCatalogue, 'files' | 'commit'>> {
  return withClone({ url, ref, path }, git, signal, async (at, root, _git, { textLinks }) => {
    const isFile = (await stat(at)).isFile()
    // Read only regular files, because a symbolic link may point outside the clone.
    const found = isFile ? [] : await readdir(at, { recursive: true, withFileTypes: true })
    const wanted = isFile
      ? ['']
      : found
          .filter((each) => each.isFile())
          .map((each) => join(each.parentPath, each.name))
          .filter((file) => !textLinks.has(file))
          .map((file) => relativePosixPath(at, file))
          .filter(isTemplateFile)
    const files: Record<string, string> = {}
    let bytes = 0
    for (const name of wanted) {
      signal.throwIfAborted()
      const whole = join(at, name)
      const { size } = await stat(whole)
      bytes += size
      if (size > mostFileBytes || bytes > mostBytes)
        throw new AppError(
          'input.invalid',
          'The templates are too large. The limit is 8 MiB per file and 64 MiB in total.',
          {
            field: 'path',
          },
        )
      // Normalize files saved on Windows, or their scripts would not run in a container.
      files[name === '' ? basename(at) : name] = decodeTextFile(await readFile(whole))
    }
    if (wanted.length === 0)
      throw new AppError('input.invalid', `There are no templates in ${shown(url)}.`, {
        field: 'url',
        hint: 'A catalog needs a templates.json (Portainer format), or one folder per app with docker-compose.yml and template.toml (Dokploy format).',
      })
    return { files, commit: (await commitIn(root, git, signal)).commit }
  })
}

const isTemplateFile = (path: string): boolean =>
  !/(?:^|\/)(?:\.git|node_modules)\//.test(path) &&
  (/^templates(?:-2\.0)?\.json$/.test(path) ||
    /\/(?:template\.toml|meta\.json|docker-compose\.ya?ml)$/.test(path))

/** Skips invalid entries and records the reason for each. */
async function readCatalogue(
  { url, ref, path, readAt, files }: KeptCatalogue,
  readStack: ReadStack,
): Promise<Read> {
  const templates: Template[] = []
  const leftOut: { id: string; reason: string }[] = []
  const take = async (id: string, read: () => Template): Promise<void> => {
    // Yield to the event loop, because there may be hundreds of templates.
    await setImmediate()
    try {
      templates.push(read())
    } catch (error) {
      leftOut.push({ id, reason: reasonOf(error) })
    }
  }
  for (const [name, toml] of Object.entries(files)) {
    const folder = /^(.*?)\/?template\.toml$/.exec(name)?.[1]
    if (folder !== undefined) {
      const last = basename(folder)
      const id = templates.some(({ entry }) => entry.id === last) ? folder : last
      const compose = files[`${folder}/docker-compose.yml`] ?? files[`${folder}/docker-compose.yaml`]
      await take(id, () => {
        if (compose === undefined) throw new Error('It has no docker-compose.yml.')
        return dokployTemplate({ id, compose, toml, meta: files[`${folder}/meta.json`] }, url)
      })
    } else if (name.endsWith('.json') && !name.endsWith('meta.json')) {
      try {
        for (const { id, template } of portainerEntries(toml, url, readStack))
          // A repository may list the same template in two versions of the format.
          if (!templates.some(({ entry }) => entry.id === id)) await take(id, template)
      } catch (error) {
        leftOut.push({ id: name, reason: reasonOf(error) })
      }
    }
  }
  templates.sort((a, b) => a.entry.name.localeCompare(b.entry.name))
  return {
    templates,
    catalogue: { url, ref, path, readAt, templates: templates.length, leftOut, error: null },
  }
}

function reasonOf(error: unknown): string {
  const [first] = error instanceof ZodError ? error.issues : []
  if (first !== undefined) return `${first.path.join('.') || 'The file'}: ${first.message}`
  const said = errorMessage(error)
  return said.split('\n')[0]?.slice(0, 300) ?? ''
}
