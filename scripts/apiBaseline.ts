// `npm run api:baseline`: saves the current OpenAPI document as the released one. Run it only for a release.
import { writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import manifest from '../package.json' with { type: 'json' }
import { buildOpenApi } from '../src/main/server/rest/openApi.ts'
import { routes } from '../src/main/server/rest/routes.ts'

const document = JSON.stringify(buildOpenApi(routes, manifest.version))
writeFileSync(new URL('../src/testing/data/releasedOpenApi.json.gz', import.meta.url), gzipSync(document))
