import { CountBadge } from '../../ui/status/CountBadge.tsx'
import { useProblems } from './useProblems.ts'

export function ProblemCount({ isOnCorner }: { readonly isOnCorner?: boolean }) {
  const { count, rows } = useProblems()
  return <CountBadge count={count} isCritical={rows[0]?.severity === 'critical'} isOnCorner={isOnCorner} />
}
