// Collects errors, warnings and notes about stack files.
import type { ComposePlace, ComposeProblem } from '../../../../shared/model/stack.ts'
import { placeOf, type Span } from './tree.ts'

export type Path = readonly (string | number)[]

/** For example `services.web.ports[0]`. */
export function pathInWords(path: Path): string {
  let text = ''
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`
    else text += text === '' ? part : `.${part}`
  }
  return text
}

/** This many problems almost always have a single cause, so the rest are dropped. */
const most = 500

export class Problems {
  readonly #all: ComposeProblem[] = []
  readonly #said = new Set<string>()

  error(code: string, path: Path, where: Span | ComposePlace | null, message: string, hint = ''): void {
    this.#add('error', code, path, where, message, hint)
  }

  warning(code: string, path: Path, where: Span | ComposePlace | null, message: string, hint = ''): void {
    this.#add('warning', code, path, where, message, hint)
  }

  note(code: string, path: Path, where: Span | ComposePlace | null, message: string, hint = ''): void {
    this.#add('note', code, path, where, message, hint)
  }

  get all(): readonly ComposeProblem[] {
    return this.#all
  }

  get errors(): number {
    return this.#all.filter((each) => each.severity === 'error').length
  }

  #add(
    severity: ComposeProblem['severity'],
    code: string,
    path: Path,
    where: Span | ComposePlace | null,
    message: string,
    hint: string,
  ): void {
    if (this.#all.length >= most) return
    const place = where === null ? null : 'source' in where ? placeOf(where) : where
    // An anchor's content is validated once per alias, but each problem is reported only once.
    const once = `${code} ${place?.file} ${place?.line}:${place?.column} ${message}`
    if (this.#said.has(once)) return
    this.#said.add(once)
    this.#all.push({ severity, code: `compose.${code}`, message, hint, path: pathInWords(path), place })
  }
}
