// An admin's yearly chores on an inherited swarm. Each checks its result as a client would.
import { changeInheritedStack } from '../chores/inheritedStack.ts'
import { rotatePassword } from '../chores/password.ts'
import { replaceServer } from '../chores/replaceServer.ts'
import { makeStagingCopy } from '../chores/stagingCopy.ts'
import { updateImages } from '../chores/updateImages.ts'
import { findWhatChanged, readMetricsInOutage, readYearOfPeaks } from '../chores/history.ts'
import { test } from '../fixtures/inherited.ts'

test.describe('on an inherited swarm', { tag: '@lab' }, () => {
  test.describe.configure({ timeout: 900_000 })

  test('finds a variable, and changes and adopts a stack', ({ inherited }) => changeInheritedStack(inherited))

  test('makes a staging copy with production’s data', ({ inherited }) => makeStagingCopy(inherited))

  test('rotates a database’s password', ({ inherited }) => rotatePassword(inherited))

  test('replaces a server', ({ inherited }) => replaceServer(inherited))

  test('updates all images', ({ inherited }) => updateImages(inherited))

  test('answers what changed and how full a server was', async ({ inherited }) => {
    await findWhatChanged(inherited)
    await readYearOfPeaks(inherited)
    await readMetricsInOutage(inherited)
  })
})
