// REST: people and programs with a token of their own.
import { personDraft } from '../../../shared/model/person.ts'
import { checked, created, data, type Route } from './route.ts'

const path = '/api/people'

export const peopleRoutes: readonly Route[] = [
  {
    method: 'GET',
    path,
    run: async ({ client, signal }) => data(await client.people.list(undefined, { signal })),
  },
  {
    method: 'POST',
    path,
    run: async ({ client, body }) => {
      const { person, token } = await client.people.add(checked(personDraft, body))
      return created({ ...person, token })
    },
  },
  {
    method: 'DELETE',
    path: `${path}/:person`,
    run: async ({ client, param }) => data(await client.people.revoke({ person: param('person') })),
  },
]
