import { expect, it } from 'vitest'
import { sampleService } from '#testing/shared/samples.ts'
import { suggestFreeFolder } from './shareFolder.ts'

it.each([
  ['wiki_data', 'data-2'],
  ['data', 'data'],
])('if %s has the folder data, suggests %s', (volume, folder) => {
  const data = { ...sampleService().data, shareLocations: { [volume]: 'nas:/srv/data' } }
  const options = { type: 'nfs', device: ':/srv/', o: 'addr=nas' }
  expect(suggestFreeFolder('data', options, [sampleService({ data })])).toBe(folder)
})
