// Adds a certificate's names and dates, and the rotations of its keys, to the preview of a rotation.
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Certificate } from '#core/certificates/parseCertificate.ts'
import type { Rotation } from './renewalPlan.ts'
import { rotationPreview, type RotationContext } from './rotationPreview.ts'

const formatDates = ({ validFrom, validTo }: Certificate): string =>
  [validFrom, validTo].map((date) => date.toISOString().slice(0, 10)).join(' to ')

export function renewalPreview({ plan, renewal, warning }: Rotation, context: RotationContext): PreviewBody {
  const body = rotationPreview(plan, context)
  if (renewal === undefined)
    return warning ? { ...body, consequences: [consequence('warn', warning), ...body.consequences] } : body
  const { previous, next } = renewal
  const parts = [body, ...(plan.keys ?? []).map((each) => rotationPreview(each, context))]
  const dropped = previous.names.filter((name) => !next.names.includes(name) && !next.leaf.checkHost(name))
  const isLeafAlone = ({ leaf, chain }: Certificate): boolean => chain === leaf.toString()
  const problems = [
    dropped.length > 0 &&
      consequence('bad', `The certificate will no longer cover ${formatList(dropped, 8)}.`),
    next.validTo < new Date() && consequence('bad', 'This certificate has expired.'),
    isLeafAlone(next) &&
      !isLeafAlone(previous) &&
      consequence('warn', 'The intermediate certificates are missing, so some clients may reject it.'),
  ].filter((each) => each !== false)
  return {
    ...body,
    ...(plan.existing === null && {
      title: `Renew the certificate in ${plan.from.base}?`,
      confirm: dropped.length > 0 ? 'Renew anyway' : 'Renew',
    }),
    intro: `It covers ${formatList(next.names, 8)}. ${body.intro ?? ''}`,
    settings: {
      headline: '',
      detail: '',
      changed: [{ name: 'Valid', now: formatDates(previous), after: formatDates(next), drift: false }],
    },
    consequences: [...problems, ...parts.flatMap(({ consequences }) => consequences)],
    destructive: parts.some(({ destructive }) => destructive),
    typedName: parts.some(({ typedName }) => typedName !== null) ? plan.from.base : null,
  }
}
