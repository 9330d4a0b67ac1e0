// Looks up a stack's files as the CLI does, relative to the first Compose file's folder.
import type { StackCheck, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { cleanPath, folderOf, relativeToRoot, resolveInFolder } from './paths.ts'

export class Files {
  /** The folder of the first Compose file, which is the base for relative paths. */
  readonly folder: string
  /** The absolute path that the project was imported from, if known. */
  readonly root: string | null
  readonly #byPath: ReadonlyMap<string, StackFile>
  /** The paths of secret files that were left out on purpose, so that the deployed secret keeps its value. */
  readonly #omittedSecretPaths: ReadonlySet<string>
  readonly #readsDotEnv: boolean
  readonly #missing = new Map<string, string>()
  readonly #read = { bySecrets: new Set<string>(), byOthers: new Set<string>() }

  constructor(source: StackSource, root: string | null) {
    this.folder = folderOf(source.compose[0] ?? '')
    this.root = root
    this.#byPath = new Map(source.files.map((file) => [cleanPath(file.path), file]))
    this.#omittedSecretPaths = new Set((source.kept ?? []).map(cleanPath))
    this.#readsDotEnv = source.readsDotEnv ?? true
  }

  get(path: string): StackFile | undefined {
    return this.#byPath.get(cleanPath(path))
  }

  /** The `.env` file next to the first Compose file. Falls back to the `.env` file in the project root. */
  get dotEnv(): StackFile | undefined {
    if (!this.#readsDotEnv) return undefined
    return this.get(resolveInFolder(this.folder, '.env')) ?? this.get('.env')
  }

  /** Looks up a file that a Compose file refers to. If it does not exist, it is added to `missing`. */
  resolve(path: string, neededBy: string): StackFile | undefined {
    const projectPath = this.#pathOf(path)
    this.#read.byOthers.add(projectPath)
    const file = this.#byPath.get(projectPath)
    if (file === undefined) this.#missing.set(path, neededBy)
    return file
  }

  missingFileHint(path: string): string {
    if (this.#omittedSecretPaths.has(this.#pathOf(path)))
      return 'Swarmdeck does not store the files of secrets. Add this file to the stack’s files and deploy again'
    const isOutside = /^(\.\.)?\//.test(this.#pathOf(path))
    return isOutside
      ? 'The file is outside the stack’s folder. Add it next to the stack file and update this path'
      : 'Add the missing file next to the stack file'
  }

  /**
   * Like `resolve`, but for the file of a secret or config. Returns `kept` if the file was left out because a
   * secret uses it, so that the deployed object keeps its content. Resolve the secrets first.
   */
  resolveObject(kind: 'secret' | 'config', path: string, neededBy: string): StackFile | 'kept' | undefined {
    const projectPath = this.#pathOf(path)
    this.#read[kind === 'secret' ? 'bySecrets' : 'byOthers'].add(projectPath)
    const isKept = this.#omittedSecretPaths.has(projectPath) && this.#read.bySecrets.has(projectPath)
    const file = this.#byPath.get(projectPath) ?? (isKept ? 'kept' : undefined)
    if (file === undefined) this.#missing.set(path, neededBy)
    return file
  }

  /** The normalized paths of all files referenced so far. */
  get read(): { readonly bySecrets: ReadonlySet<string>; readonly byOthers: ReadonlySet<string> } {
    return this.#read
  }

  /** Returns the absolute path that the Docker CLI would resolve `path` to. */
  absolute(path: string): string {
    return this.root === null
      ? resolveInFolder(this.folder, path)
      : resolveInFolder(resolveInFolder(this.root, this.folder), path)
  }

  /** Converts a relative or absolute path to a path from the project root. */
  #pathOf(path: string): string {
    return relativeToRoot(this.root, resolveInFolder(this.folder, path))
  }

  get missing(): StackCheck['missingFiles'] {
    return [...this.#missing].map(([path, neededBy]) => ({ path, neededBy }))
  }
}
