// Where what there is to say about files is gathered.
import type { ComposePlace, ComposeProblem } from '../../../../shared/model/stack.ts'
import { placeOf, type Span } from './tree.ts'

export type Path = readonly (string | number)[]

/** `services.web.ports[0]` */
export function pathInWords(path: Path): string {
  let text = ''
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`
    else text += text === '' ? part : `.${part}`
  }
  return text
}

/** More than these are not told: whoever has so many has one cause. */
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
    // What an anchor holds is looked at once for each use of it, and told once
    const once = `${code} ${place?.file} ${place?.line}:${place?.column} ${message}`
    if (this.#said.has(once)) return
    this.#said.add(once)
    this.#all.push({ severity, code: `compose.${code}`, message, hint, path: pathInWords(path), place })
  }
}
