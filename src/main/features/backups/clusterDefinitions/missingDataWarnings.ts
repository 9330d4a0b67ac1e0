import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { DefinitionGap } from '#shared/storage/clusterDefinitionManifest.ts'

const createGapFactory =
  (severity: DefinitionGap['severity']) =>
  (kind: DefinitionGap['kind'], name: string, message: string, hint: string): DefinitionGap => ({
    kind,
    name,
    severity,
    message,
    hint,
  })

export const missingGap = createGapFactory('missing')
export const noteGap = createGapFactory('note')

export const isMissing = ({ severity }: DefinitionGap): boolean => severity === 'missing'
export const countMissing = (gaps: readonly DefinitionGap[]): number => gaps.filter(isMissing).length

export const needsSecrets = ({ secrets, gaps }: ClusterDefinition): boolean =>
  secrets.some(({ value, spec }) => value === null && !spec['Driver']) ||
  gaps.some(({ kind }) => kind === 'credentials')
