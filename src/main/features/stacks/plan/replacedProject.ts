/** A Compose project that the deploy takes down first. Its containers and networks go, and its volumes stay. */
export interface ReplacedProject {
  readonly nodeId: string
  readonly name: string
}

export const isReplaced = (
  replaced: ReplacedProject | undefined,
  nodeId: string,
  project: string | undefined,
): boolean => replaced?.nodeId === nodeId && replaced.name === project

export const CONVERT_HINT =
  'If this stack replaces the project, choose “Convert to a stack…” on the Stacks page.'
