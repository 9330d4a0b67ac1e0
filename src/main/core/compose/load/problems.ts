// Collects errors, warnings and notes about stack files.
import type { ComposeLocation, ComposeProblem } from '../../../../shared/model/swarm/stack.ts'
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
    if (severity === 'error') this.#errors += 1
    this.#all.push({ severity, code: `compose.${code}`, message, hint, path: formatKeyPath(path), place })
  }
}
