export const CONVERT_HINT =
  'If this stack replaces the project, choose “Convert to a stack…” on the Stacks page.'
