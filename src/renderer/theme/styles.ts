// The global style sheets in load order, imported once by main.tsx. The Mantine styles are in a cascade layer
// (`.layer.css`), so CSS modules override them regardless of specificity.
import '@fontsource-variable/inter/index.css'
import '@fontsource-variable/jetbrains-mono/index.css'
import '@mantine/core/styles.layer.css'
import '@mantine/notifications/styles.layer.css'
import '@mantine/spotlight/styles.layer.css'
import 'uplot/dist/uPlot.min.css'
import './global.css'
