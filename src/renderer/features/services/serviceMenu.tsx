import type { Service } from '#shared/model/swarm/service.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import type { RowMenu } from '#ui/table/RowMenu.tsx'
import { useServiceActions } from './useServiceActions.ts'

export const serviceMenu: RowMenu<Service> = (service) => <ServiceMenuItems service={service} />

function ServiceMenuItems({ service }: { readonly service: Service }) {
  return <ActionMenuItems actions={useServiceActions(service)} />
}
