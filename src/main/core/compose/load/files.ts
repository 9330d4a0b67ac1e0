// The files that came with a stack, looked up as the CLI would find them: from the first compose file's folder.
import type { StackCheck, StackFile, StackSource } from '../../../../shared/model/stack.ts'
import { cleanPath, folderOf, inFolder } from './paths.ts'

export class Files {
  /** Of the first compose file; relative paths start there. */
  readonly folder: string
  /** Where that folder is on the machine, as far as known; null else. */
  readonly root: string | null
  readonly #byPath: ReadonlyMap<string, StackFile>
  /** Files of secrets that stay as they are: they are here by name only. */
  readonly #kept: ReadonlySet<string>
  readonly #readsDotEnv: boolean
  readonly #missing = new Map<string, string>()
  readonly #read = { bySecrets: new Set<string>(), byOthers: new Set<string>() }

  constructor(source: StackSource, root: string | null) {
    this.folder = folderOf(source.compose[0] ?? '')
    this.root = root
    this.#byPath = new Map(source.files.map((file) => [cleanPath(file.path), file]))
    this.#kept = new Set((source.kept ?? []).map(cleanPath))
    this.#readsDotEnv = source.readsDotEnv ?? true
  }

  get(path: string): StackFile | undefined {
    return this.#byPath.get(cleanPath(path))
  }

  /** The file that variables are read from, beside the first compose file or at the top. */
  get dotEnv(): StackFile | undefined {
    if (!this.#readsDotEnv) return undefined
    return this.get(inFolder(this.folder, '.env')) ?? this.get('.env')
  }

  /** A file that the stack names; one that is not there is remembered. */
  named(path: string, neededBy: string): StackFile | undefined {
    const clean = this.#pathOf(path)
    this.#read.byOthers.add(clean)
    const found = this.#byPath.get(clean)
    if (found === undefined) this.#missing.set(path, neededBy)
    return found
  }

  /** What to do about a file that is not here. */
  toAdd(path: string): string {
    const isOutside = /^(\.\.)?\//.test(this.#pathOf(path))
    return isOutside
      ? 'It lies outside of the stack’s folder: add it beside the stack file and change its path here'
      : 'Add it beside the stack file'
  }

  /** The same for what a secret reads. `kept`: it was not given again, since the secret stays as it is live. */
  ofSecret(path: string, neededBy: string): StackFile | 'kept' | undefined {
    const clean = this.#pathOf(path)
    this.#read.bySecrets.add(clean)
    const found = this.#byPath.get(clean) ?? (this.#kept.has(clean) ? 'kept' : undefined)
    if (found === undefined) this.#missing.set(path, neededBy)
    return found
  }

  /** Clean paths of all that was named until now. */
  get read(): { readonly bySecrets: ReadonlySet<string>; readonly byOthers: ReadonlySet<string> } {
    return this.#read
  }

  /** A path of the machine that the CLI would run on. */
  absolute(path: string): string {
    return this.root === null ? inFolder(this.folder, path) : inFolder(inFolder(this.root, this.folder), path)
  }

  /** As the files here are called, also where the stack names one by its path on the machine. */
  #pathOf(path: string): string {
    const clean = inFolder(this.folder, path)
    const below = this.root === null ? null : `${cleanPath(this.root).replace(/\/$/, '')}/`
    return below !== null && clean.startsWith(below) ? clean.slice(below.length) : clean
  }

  get missing(): StackCheck['missingFiles'] {
    return [...this.#missing].map(([path, neededBy]) => ({ path, neededBy }))
  }
}
