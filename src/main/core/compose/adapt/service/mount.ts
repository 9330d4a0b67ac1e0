// One mount of a service as people write it, in the short form or the long one.
import { isMap } from 'yaml'
import { filledPath, type Scene } from '../scene.ts'
import { textIn, textOf } from '../yamlNodes.ts'

export interface Mount {
  readonly source: string
  readonly target: string
  /** `ro`, `z`, …; of the short form. */
  readonly options: readonly string[]
  readonly readOnly: boolean
}

/** The same with the variables of its source filled in: by this is judged what it binds. */
export function meantMount(scene: Scene, item: unknown): Mount | null {
  const mount = mountOf(item)
  return mount === null ? null : { ...mount, source: filledPath(scene, mount.source) }
}

/** Null for what binds no path of the machine. */
export function mountOf(item: unknown): Mount | null {
  if (isMap(item)) {
    const source = textIn(item, 'source') ?? textIn(item, 'src')
    if (textIn(item, 'type') !== 'bind' || source === null) return null
    const target = textIn(item, 'target') ?? ''
    return { source, target, options: [], readOnly: textIn(item, 'read_only') === 'true' }
  }
  const [source = '', target, options = ''] = mountParts(textOf(item) ?? '')
  if (target === undefined) return null
  const words = options === '' ? [] : options.split(',')
  return { source, target, options: words, readOnly: words.includes('ro') }
}

/** A colon inside of `${A:-b}` divides nothing. */
export const mountParts = (text: string): readonly string[] => text.split(/:(?![^{]*\})/)

/** Where a mount of a service stands in its containers. */
export function targetOf(item: unknown): string {
  const [source = '', target] = mountParts(textOf(item) ?? '')
  const path = isMap(item) ? (textIn(item, 'target') ?? '') : (target ?? source)
  return path.replace(/(.)\/+$/, '$1')
}
