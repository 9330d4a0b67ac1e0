// `npm run images:outdated`: lists the pinned images that have a newer version. Fails only if a pin cannot be
// checked or does not exist, because some pins stay behind on purpose.
import { fetchThroughProxy } from '#core/platform/fetchThroughProxy.ts'
import { createRegistryReader } from '../../src/main/features/images/registryReader.ts'
import { databaseEngine, offeredImages } from '#shared/databases/databaseEngines.ts'
import { pinnedImages } from '#shared/imageTags.ts'
import { checkPins } from './checkPins.ts'

fetchThroughProxy(process.env)
const images = new Set([...pinnedImages, ...databaseEngine.options.flatMap(offeredImages)])
process.exitCode = await checkPins([...images], createRegistryReader(), console.log)
