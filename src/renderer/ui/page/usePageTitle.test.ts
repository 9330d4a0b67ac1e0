import { expect, it } from 'vitest'
import { address } from '#api/pageUrls.ts'
import { clusterPageTitle } from './usePageTitle.ts'

const titleOf = (path: string) => clusterPageTitle(path, (id) => (id === 'n1' ? 'node1' : undefined))

it.each([
  [address.stackDraft('c1'), 'New stack · Stacks'],
  [address.topology('c1'), 'Topology · Overview'],
  [address.node('c1', 'n1'), 'node1 · Nodes'],
  [address.networkTest('c1'), 'Network test · Nodes'],
  [address.service('c1', 'n1', 'logs'), 'n1 · Services'],
  [address.editStack('c1', 'shop'), 'Edit shop · Stacks'],
  [address.config('c1', 'nginx.conf'), 'nginx.conf · Secrets & configs'],
  ['/c/c1/100%', 'Page not found'],
])('names %s "%s"', (path, title) => expect(titleOf(path)).toBe(title))
