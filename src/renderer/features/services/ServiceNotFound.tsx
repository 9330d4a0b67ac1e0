import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { NotFound } from '#ui/page/NotFound.tsx'

export function ServiceNotFound({ reference }: { readonly reference: string }) {
  const list = { to: address.services(useConnectionId()), name: 'services' }
  return <NotFound kind="service" reference={reference} list={list} />
}
