// Sets explicit theme colors for each variant of a control.
// Mantine's autoContrast is not enough, because it checks only the light mode shade.
// In dark mode, it would put white text on bright teal, with a contrast ratio of only 2.3:1.
import { defaultVariantColorsResolver, type VariantColorsResolver } from '@mantine/core'
import { role } from './colorRoles.ts'

export const variantColorResolver: VariantColorsResolver = (input) => {
  const plain = '1px solid transparent'
  const isRed = input.color === 'red'
  const isGray = input.color === 'gray'
  switch (input.variant) {
    case 'filled':
      return isRed
        ? { background: role('bad'), hover: role('bad-hover'), color: role('on-bad'), border: plain }
        : { background: role('accent'), hover: role('accent-hover'), color: role('on-accent'), border: plain }
    case 'subtle':
    case 'transparent':
      return {
        background: 'transparent',
        hover:
          input.variant === 'transparent'
            ? 'transparent'
            : isGray
              ? role('hover')
              : isRed
                ? role('bad-soft')
                : role('accent-soft'),
        color: isRed ? role('bad') : isGray ? role('text') : role('accent-text'),
        border: plain,
      }
    case 'light':
      return isRed
        ? { background: role('bad-soft'), hover: role('bad-soft'), color: role('bad'), border: plain }
        : isGray
          ? { background: role('idle-soft'), hover: role('hover'), color: role('text2'), border: plain }
          : {
              background: role('accent-soft'),
              hover: role('accent-soft'),
              color: role('accent-text'),
              border: plain,
            }
    case 'default':
    case 'outline':
      return {
        background: role('surface'),
        hover: isRed ? role('bad-soft') : role('hover'),
        color: isRed ? role('bad') : role('text'),
        border: `1px solid ${role('line-strong')}`,
      }
    default:
      return defaultVariantColorsResolver(input)
  }
}
