// Files that the Compose files name: their paths begin at the folder of the first Compose file, which may be no top.
import { decodeText } from '../load/decodeText.ts'
import { folderOf, inFolder } from '../load/paths.ts'
import { Problems } from '../load/problems.ts'
import type { Scene } from './scene.ts'

/** A path as a Compose file writes it, as the files here are called. */
export const fromTop = ({ stack }: Pick<Scene, 'stack'>, path: string): string =>
  inFolder(folderOf(stack.source.compose[0] ?? ''), path)

/** What the file holds; null where it is not there, or no text. */
export function textAt(scene: Scene, path: string): string | null {
  const file = path === '' ? undefined : scene.stack.files.get(fromTop(scene, path))
  return file === undefined ? null : (decodeText(file, new Problems())?.text ?? null)
}
