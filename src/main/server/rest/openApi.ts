// Generates the OpenAPI 3.1 document from the route table and its zod schemas.
import { z } from 'zod'
import { appErrorData } from '#shared/errors.ts'
import { withFixes } from '#shared/fix.ts'
import type { Json } from '#shared/util/json.ts'
import { SchemaCollector } from './openApiSchemas.ts'
import type { Handler, Route } from './route.ts'

const pageQuery = { limit: z.int().min(1).optional(), after: z.string().optional() }
const listFields = { count: z.int(), next: z.string().optional() }
const errorBody = z.object({
  success: z.literal(false),
  error: z.string(),
  code: appErrorData.shape.code,
  hint: z.string(),
  ...withFixes,
  field: z.string().optional(),
  details: z.looseObject({}).optional(),
  data: z.unknown().optional(),
})

/** Builds the document on the first request, so that converting the schemas does not slow down startup. */
export function serveOpenApi(getRoutes: () => readonly Route[]): Handler {
  let body: Json | undefined
  return {
    result: 'document',
    async run({ client, signal }) {
      const { version } = await client.app.info(undefined, { signal })
      body ??= buildOpenApi(getRoutes(), version)
      return { kind: 'document', body }
    },
  }
}

export function buildOpenApi(
  routes: readonly Route[],
  version: string,
): Json & { paths: Record<string, Json> } {
  const schemas = new SchemaCollector()
  const paths: Record<string, Json> = {}
  for (const route of routes) {
    const path = route.path.replaceAll(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: describeRoute(route, schemas) }
  }
  const error = { description: 'The request was refused or failed.', content: asJson(schemas.add(errorBody)) }
  return {
    openapi: '3.1.0',
    info: { title: 'Swarmdeck REST API', version },
    security: [{ token: [] }],
    paths,
    components: {
      schemas: schemas.convert(),
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      responses: { Error: error },
    },
  }
}

const asJson = (schema: Json): Json => ({ 'application/json': { schema } })

/**
 * Derives the OpenAPI operation ID from the method and the path. The ID must stay stable, because generated
 * clients use it as a method name.
 */
const toOperationId = ({ method, path }: Route): string =>
  method.toLowerCase() +
  path
    .replace(/^\/api/, '')
    .replaceAll(':', 'by/')
    .replaceAll(/\W(\w)/g, (_, letter: string) => letter.toUpperCase())

function describeRoute(route: Route, schemas: SchemaCollector): Json {
  const { method, path, summary, params, query, body, result, status } = route
  const pathFields: z.ZodRawShape = params?.shape ?? {}
  const queryFields: z.ZodRawShape = {
    ...query?.shape,
    ...(method === 'GET' && result instanceof z.ZodArray && pageQuery),
  }
  return {
    operationId: toOperationId(route),
    summary,
    parameters: [
      ...(path.match(/(?<=:)\w+/g) ?? []).map((name) => ({
        name,
        in: 'path',
        required: true,
        schema: schemas.add(pathFields[name] ?? z.string()),
      })),
      ...Object.entries(queryFields).map(([name, schema]) => ({
        name,
        in: 'query',
        required: !z.safeParse(schema, undefined).success,
        schema: schemas.add(schema),
      })),
    ],
    ...(body && {
      requestBody: { required: !body.safeParse({}).success, content: asJson(schemas.add(body)) },
    }),
    responses: {
      [status ?? 200]: { description: 'The request succeeded.', content: describeContent(route, schemas) },
      default: { $ref: '#/components/responses/Error' },
    },
  }
}

function describeContent({ result, extra }: Route, schemas: SchemaCollector): Json {
  if (result === 'text') return { 'text/plain': { schema: { type: 'string' } } }
  if (result === 'file') return { 'application/octet-stream': {} }
  if (result === 'document') return asJson({ type: 'object' })
  const fields = { ...(result instanceof z.ZodArray && listFields), ...extra }
  return asJson(schemas.add(z.object({ success: z.literal(true), data: result, ...fields })))
}
