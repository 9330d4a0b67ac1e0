// Paths in Compose files are relative to the first Compose file's folder, which may not be the project root.
import { decodeText } from '../load/decodeText.ts'
import { folderOf, inFolder } from '../load/paths.ts'
import { Problems } from '../load/problems.ts'
import type { Scene } from './scene.ts'

/** Converts a path from a Compose file to a key of `stack.files`. */
export const fromTop = ({ stack }: Pick<Scene, 'stack'>, path: string): string =>
  inFolder(folderOf(stack.source.compose[0] ?? ''), path)

/** Returns null if the file is missing or binary. */
export function textAt(scene: Scene, path: string): string | null {
  const file = path === '' ? undefined : scene.stack.files.get(fromTop(scene, path))
  return file === undefined ? null : (decodeText(file, new Problems())?.text ?? null)
}
