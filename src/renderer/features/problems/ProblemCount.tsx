import { useProblems } from './useProblems.ts'

export function ProblemCount() {
  const { count } = useProblems()
  return count === 0 ? null : <span>{count}</span>
}
