import type { StackSource } from '#shared/model/swarm/stack.ts'

export const withFileText = (source: StackSource, path: string, text: string): StackSource => ({
  ...source,
  files: source.files.map((file) => (file.path === path ? { ...file, text } : file)),
})
