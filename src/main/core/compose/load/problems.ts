// Collects errors, warnings and notes about stack files.
import type { ComposeLocation, ComposeProblem } from '#shared/model/swarm/stack.ts'
import { placeOf, type Span } from './yamlTree.ts'

export type Path = readonly (string | number)[]

/** Returns a path such as `services.web.ports[0]`. */
export function formatKeyPath(path: Path): string {
  let text = ''
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`
    else text += text === '' ? part : `.${part}`
  }
  return text
}

/**
 * Problems beyond this limit are dropped, because such a flood almost always has a single cause. Errors have
 * their own limit, so that warnings cannot crowd them out.
 */
const MAX_PROBLEMS = 500

export class Problems {
  readonly #all: ComposeProblem[] = []
  readonly #seen = new Set<string>()
  #errors = 0
  readonly #dropped: ComposeProblem[] = []
  #earlierErrors: readonly ComposeProblem[] = []

  /** Starts the next stage of checks. Its problems are dropped if an error of an earlier stage explains them. */
  startStage(): void {
    this.#earlierErrors = [...this.#all, ...this.#dropped].filter(({ severity }) => severity === 'error')
  }

  error(code: string, path: Path, where: Span | ComposeLocation | null, message: string, hint = ''): void {
    this.#add('error', code, path, where, message, hint)
  }

  warning(code: string, path: Path, where: Span | ComposeLocation | null, message: string, hint = ''): void {
    this.#add('warning', code, path, where, message, hint)
  }

  note(code: string, path: Path, where: Span | ComposeLocation | null, message: string, hint = ''): void {
    this.#add('note', code, path, where, message, hint)
  }

  get all(): readonly ComposeProblem[] {
    return this.#all
  }

  get errors(): number {
    return this.#errors
  }

  #add(
    severity: ComposeProblem['severity'],
    code: string,
    path: Path,
    where: Span | ComposeLocation | null,
    message: string,
    hint: string,
  ): void {
    if ((severity === 'error' ? this.#errors : this.#all.length) >= MAX_PROBLEMS) return
    const place = where === null ? null : 'source' in where ? placeOf(where) : where
    // A YAML anchor is validated again for each alias that refers to it, so skip problems that are already
    // listed.
    const dedupeKey = `${code} ${place?.file} ${place?.line}:${place?.column} ${message}`
    if (this.#seen.has(dedupeKey)) return
    this.#seen.add(dedupeKey)
    const problem = { severity, code: `compose.${code}`, message, hint, path: formatKeyPath(path), place }
    if (this.#earlierErrors.some((error) => explains(error, problem))) {
      if (this.#dropped.length < MAX_PROBLEMS) this.#dropped.push(problem)
      return
    }
    if (severity === 'error') this.#errors += 1
    this.#all.push(problem)
  }
}

const isUnderKey = (path: string, parent: string): boolean =>
  path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`)

const getParent = (path: string): string => path.replace(/[.[][^.[]*$/, '')

function explains(error: ComposeProblem, { code, path }: ComposeProblem): boolean {
  // A YAML error has no path, and may have removed any part of the file.
  if (error.path === '') return error.code !== 'compose.duplicateKey'
  // The conversion repeats these two checks, with other paths.
  if (error.code === 'compose.missing') return [path, getParent(path)].includes(error.path)
  if (error.code === 'compose.undefined' && isUnderKey(path, getParent(error.path))) return true
  if (isUnderKey(path, error.path)) return true
  // A key or a top-level section can seem absent because it is misspelled.
  if (code === 'compose.missing') return getParent(error.path) === path
  if (code === 'compose.undefined' && /^(?!name$|version$)[^.]+$/.test(error.path)) return true
  return isUnderKey(error.path, path)
}
