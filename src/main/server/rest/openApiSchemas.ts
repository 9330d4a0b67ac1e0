// Converts zod schemas to JSON Schema for the OpenAPI document. Shared schemas become named components.
import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { appErrorData, hints } from '#shared/errors.ts'
import { app } from '#shared/model/apps/app.ts'
import { automationRule, automationRun } from '#shared/state/automation.ts'
import { connection, sshHop } from '#shared/model/connection.ts'
import { metricsHistory } from '#shared/model/metrics.ts'
import { swarmNode } from '#shared/model/swarm/node.ts'
import { actionPreview, operation, operationStep } from '#shared/state/operation.ts'
import { service } from '#shared/model/swarm/service.ts'
import { labels } from '#shared/services/serviceSpec.ts'
import { stackPlan } from '#shared/model/swarm/stack.ts'
import { swarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { task } from '#shared/model/swarm/task.ts'
import { getPath, isRecord, recordOf, type Json } from '#shared/util/json.ts'
import { actionRequests } from './handlers/actions.ts'
import { statusOf } from './response.ts'

/** Generated clients name their types after these keys, so do not rename them. */
const components = {
  Action: action,
  ActionPreview: actionPreview,
  App: app,
  AutomationRule: automationRule,
  AutomationRun: automationRun,
  Connection: connection,
  ErrorCode: appErrorData.shape.code,
  ErrorData: appErrorData,
  Labels: labels,
  MetricsHistory: metricsHistory,
  Node: swarmNode,
  Operation: operation,
  OperationStep: operationStep,
  SecretOrConfig: swarmObject,
  Service: service,
  SshHop: sshHop,
  StackPlan: stackPlan,
  Task: task,
}

/** Collects schemas and converts them together, so that each component is converted only once. */
export class SchemaCollector {
  readonly #pending: { readonly schema: z.core.$ZodType; readonly target: Json }[] = []

  /** Returns an empty placeholder object. A later call to `convert` fills it with the JSON Schema. */
  add(schema: z.core.$ZodType): Json {
    const target = {}
    this.#pending.push({ schema, target })
    return target
  }

  /** Returns the components that the added schemas refer to. */
  convert(): Json {
    const metadata = z.registry<{ id: string }>()
    for (const [id, schema] of Object.entries(components)) metadata.add(schema, { id })
    for (const schema of action.options) metadata.add(schema, { id: `Action.${schema.shape.kind.value}` })
    for (const [kind, schema] of actionRequests) metadata.add(schema, { id: `Request.${kind}` })
    const all = z.object(Object.fromEntries(this.#pending.map(({ schema }, index) => [index, schema])))
    // `io: 'input'` makes the schemas allow unknown properties, so that adding a response field later does
    // not break clients.
    const text = JSON.stringify(
      z.toJSONSchema(all, { io: 'input', unrepresentable: 'any', metadata, override }),
    )
    const converted: unknown = JSON.parse(text.replaceAll('"#/$defs/', '"#/components/schemas/'))
    for (const [index, { target }] of this.#pending.entries())
      Object.assign(target, getPath(converted, 'properties', String(index)))
    return {
      ...recordOf(getPath(converted, '$defs')),
      // Zod cannot convert these two schemas, because they use custom checks.
      ErrorCode: describeErrorCodes(),
      Labels: { type: 'object', additionalProperties: { type: 'string' } },
    }
  }
}

const hasRegexFlags = (check: unknown): boolean =>
  check instanceof z.core.$ZodCheckRegex && check._zod.def.pattern.flags !== ''

function override({
  zodSchema,
  jsonSchema,
}: {
  zodSchema: unknown
  jsonSchema: z.core.JSONSchema.BaseSchema
}): void {
  // Omit patterns that use regex flags such as `i`. JSON Schema has no flags, so such a pattern would reject
  // valid values.
  if (zodSchema instanceof z.ZodString && zodSchema.def.checks?.some(hasRegexFlags)) {
    delete jsonSchema.pattern
    delete jsonSchema.allOf
  }
  // openapi-python-client omits every operation that uses an object with a default.
  if (isRecord(jsonSchema.default)) delete jsonSchema.default
  // Zod adds these constraints to every timestamp and integer. Remove them to keep the document small.
  if (jsonSchema.format === 'date-time') delete jsonSchema.pattern
  if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum
  if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum
}

function describeErrorCodes(): Json {
  const codes = z.array(components.ErrorCode).parse(Object.keys(hints).sort())
  const rows = codes.map((code) => `- \`${code}\`: ${statusOf(code)}`)
  return {
    type: 'string',
    enum: codes,
    description: `The usual HTTP status of each code:\n\n${rows.join('\n')}`,
  }
}
