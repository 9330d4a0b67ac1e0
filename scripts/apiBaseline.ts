// `npm run api:baseline`: adds the current OpenAPI document to the released ones. Run it only for a release.
import { writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import manifest from '../package.json' with { type: 'json' }
import { buildOpenApi } from '../src/main/server/rest/openApi.ts'
import { routes } from '../src/main/server/rest/routes.ts'

const document = JSON.stringify(buildOpenApi(routes, manifest.version))
const file = new URL(`../src/testing/data/releasedOpenApi/${manifest.version}.json.gz`, import.meta.url)
writeFileSync(file, gzipSync(document), { flag: 'wx' })
