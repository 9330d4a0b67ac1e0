import { address } from '../../api/addresses.ts'
import { useConnectionId } from '../../api/cluster.ts'
import { NotFound } from '../../ui/NotFound.tsx'

export function ServiceNotFound({ reference }: { readonly reference: string }) {
  const list = { to: address.services(useConnectionId()), name: 'services' }
  return <NotFound kind="service" reference={reference} list={list} />
}
