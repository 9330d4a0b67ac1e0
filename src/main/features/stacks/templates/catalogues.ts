// Catalogues that were added by their Git address. Each is cloned once; of the clone only the files of its templates are kept,
// one JSON file a catalogue, and read again when the repository has something newer.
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
  /** Their texts, by their paths in the repository. */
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
  /** By file, as long as that is the same. */
  readonly #read = new Map<string, { readonly changedAt: number; readonly read: Promise<Read | null> }>()
  readonly #failures = new Map<string, string>()
  /** When each was tried last in the background. */
  readonly #triedAt = new Map<string, number>()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#folder = join(parts.dataDir, 'catalogues')
  }

  /** By address. */
  async all(): Promise<readonly Read[]> {
    const names = await readdir(this.#folder).catch(() => [])
    const found = await Promise.all(
      names.filter((name) => name.endsWith('.json')).map((name) => this.#one(join(this.#folder, name))),
    )
    return found
      .flatMap((read) => (read === null ? [] : [this.#withFailure(read)]))
      .toSorted((a, b) => a.catalogue.url.localeCompare(b.catalogue.url))
  }

  /** Clones it. Errors: `git.*`, `input.invalid` at `url` or `path` where it has no templates. */
  async add(given: CatalogueSource, signal: AbortSignal): Promise<Catalogue> {
    // A login in the address is for this time only.
    const source = { ...given, url: given.url.replace(/^(https?:\/\/)[^/@]*@/i, '$1') }
    const { files, commit } = await filesOf(given, this.#parts.git, signal)
    const kept: KeptCatalogue = { ...source, commit, files, readAt: new Date().toISOString() }
    const { catalogue, templates } = await readCatalogue(kept, this.#readStack)
    const [first] = catalogue.leftOut
    if (templates.length === 0)
      throw new AppError('input.invalid', `${shown(source.url)} has no template that can be used.`, {
        field: 'url',
        hint: first === undefined ? 'Check the address and the path.' : `${first.id}: ${first.reason}`,
      })
    await this.#keep(kept)
    return catalogue
  }

  async #keep(kept: KeptCatalogue): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const path = this.#pathOf(kept.url)
    // Both programs may read it meanwhile.
    await writeFile(`${path}.new`, JSON.stringify(kept), { mode: 0o600 })
    await rename(`${path}.new`, path)
    this.#failures.delete(kept.url)
  }

  async remove(url: string): Promise<void> {
    await rm(this.#pathOf(url), { force: true })
  }

  /** Reads it again where its repository has a newer commit. Errors: as `add`. */
  async refresh(url: string, signal: AbortSignal): Promise<void> {
    const kept = await this.#kept(this.#pathOf(url))
    if (kept === null) return
    try {
      const isSame = await newestCommit(kept, this.#parts.git, signal).then(
        (commit) => commit === kept.commit,
        (error: unknown) => {
          // A folder without Git has no commits to ask for.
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

  /** In the background, those that were not looked up for a day. */
  refreshOld(all: readonly Read[]): void {
    const now = Date.now()
    for (const { catalogue } of all) {
      const { url, readAt } = catalogue
      if (now - Date.parse(readAt) < refreshAfterMs) continue
      if (now - (this.#triedAt.get(url) ?? 0) < retryAfterMs) continue
      this.#triedAt.set(url, now)
      this.refresh(url, AbortSignal.timeout(retryAfterMs)).catch((error: unknown) => {
        this.#parts.log('warn', 'A catalogue of templates could not be read again', {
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
        this.#parts.log('warn', 'A kept catalogue of templates could not be read', { path, error })
        return null
      })
    this.#read.set(path, { changedAt, read })
    return read
  }
}

/** The files of a catalogue, whichever form it has. */
async function filesOf(
  { url, ref, path }: CatalogueSource,
  git: GitDeps,
  signal: AbortSignal,
): Promise<Pick<KeptCatalogue, 'files' | 'commit'>> {
  return withClone({ url, ref, path }, git, signal, async (at, root, _git, { textLinks }) => {
    const isFile = (await stat(at)).isFile()
    // A link may lead out of the clone: only files themselves are read.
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
        throw new AppError('input.invalid', 'Its templates hold too much: 64 MiB are read at most.', {
          field: 'path',
        })
      // As Windows saves them: a script would not run in a container.
      files[name === '' ? basename(at) : name] = decodeTextFile(await readFile(whole))
    }
    if (wanted.length === 0)
      throw new AppError('input.invalid', `There are no templates in ${shown(url)}.`, {
        field: 'url',
        hint: 'A catalogue has a templates.json, as for Portainer, or a folder with docker-compose.yml and template.toml for each program, as for Dokploy.',
      })
    return { files, commit: (await commitIn(root, git, signal)).commit }
  })
}

const isTemplateFile = (path: string): boolean =>
  !/(?:^|\/)(?:\.git|node_modules)\//.test(path) &&
  (/^templates(?:-2\.0)?\.json$/.test(path) ||
    /\/(?:template\.toml|meta\.json|docker-compose\.ya?ml)$/.test(path))

/** A bad entry is left out with its reason, and spoils no other. */
async function readCatalogue(
  { url, ref, path, readAt, files }: KeptCatalogue,
  readStack: ReadStack,
): Promise<Read> {
  const templates: Template[] = []
  const leftOut: { id: string; reason: string }[] = []
  const take = async (id: string, read: () => Template): Promise<void> => {
    // There may be hundreds, and others wait for this thread.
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
          // A repository may list the same in two versions of the form.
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
