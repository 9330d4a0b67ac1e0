// Makes Traefik request the missing certificates of a service again.
import { AppError } from '#shared/errors.ts'
import { isRetryDue, withCertificateRetry } from '#shared/compose/certificateRetry.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { RawService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { previewServiceAction } from './servicePreviewContext.ts'
import { updateServiceSpec } from './updateServiceSpec.ts'

/** Throws AppError `engine.conflict` during an update, or if the last request was too recent. */
export function requestCertificate(engine: Engine, reference: string, signal: AbortSignal) {
  const apply = (raw: RawService) => {
    const service = normalizeService(raw)
    if (isRetryDue(service, { backsOff: false }))
      return { ...raw.Spec, Labels: withCertificateRetry(service.name, service.labels) }
    throw new AppError('engine.conflict', `A certificate for ${service.name} cannot be requested now.`, {
      hint: 'Wait until any update has finished, and for 30 minutes after the last request.',
    })
  }
  return updateServiceSpec(engine, reference, { apply }, signal)
}

export const certificate = defineAction<'service.requestCertificate'>({
  preview: (action, context) =>
    previewServiceAction(action, context, ({ service }) => ({
      title: `Request a certificate for ${service.name}?`,
      intro: 'No task will restart.',
      consequences: [],
      confirm: 'Request certificate',
    })),
  run: async (action, { engine, signal }) => {
    const { before, warnings } = await requestCertificate(engine, action.service, signal)
    return {
      target: { kind: 'service', id: before.ID, name: before.Spec.Name },
      follow: { kind: 'nothing', detail: 'Traefik will request the certificate' },
      warnings,
      undo: null,
      action,
    }
  },
})
