// Tells the owner of a new node where to find its Compose projects.
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useNodeProjects } from '#api/useNodeProjects.ts'
import { formatPlural } from '#ui/format.ts'

export function ProjectsHint({ connectionId }: { readonly connectionId: string }) {
  const { length } = useNodeProjects(connectionId)
  return length === 0 ? null : (
    <span>
      Your servers have{' '}
      <Link to={address.stacks(connectionId)}>{formatPlural(length, 'Compose project')}</Link>, which you can
      convert to {length === 1 ? 'a stack' : 'stacks'}.
    </span>
  )
}
