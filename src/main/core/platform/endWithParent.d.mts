import type { ChildProcess, SpawnOptions } from 'node:child_process'

export const endingWithParent: Readonly<Record<string, string>>
export function endWithParent(): void
export function stopWatchingParent(): void
export function runInstead(
  command: string,
  args: readonly string[],
  options?: SpawnOptions & { readonly onStart?: (child: ChildProcess) => void },
): Promise<number>
