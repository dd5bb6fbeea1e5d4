
// The counts refresh themselves. Only the parts of the page that show counts are patched, so the view, the focus
// and the forms stay as they are.
let isPointerDown = false
addEventListener('pointerdown', () => { isPointerDown = true }, { capture: true })
for (const kind of ['pointerup', 'pointercancel', 'blur']) addEventListener(kind, () => { isPointerDown = false })

// identifyPage returns a text that changes when another node is selected, and with each edit of a draft.
const identifyPage = (page) => `${location.href} ${page.querySelector('input[name=rev]')?.value}`
const mayPatchCounts = () => !document.hidden && !isPointerDown && !$('.workspace')?.ariaBusy && !document.activeElement?.matches('input, textarea, select')

// patchDiagramCounts patches the diagram at its current zoom. Longer counts can move the nodes, so it scrolls to keep
// the node in the middle of the view in place.
function patchDiagramCounts (svg, next) {
  const zoom = currentZoom(svg), middle = centerOf(canvas)
  next.setAttribute('width', next.viewBox.baseVal.width * zoom)
  next.setAttribute('height', next.viewBox.baseVal.height * zoom)
  const distance = ({ clientX, clientY }) => Math.hypot(clientX - middle.clientX, clientY - middle.clientY)
  const [anchor] = [...svg.querySelectorAll('.node .box')].map((box) => ({ box, at: centerOf(box) })).sort((a, b) => distance(a.at) - distance(b.at))
  patchDOM(svg, next)
  if (!anchor?.box.isConnected) return
  const { clientX, clientY } = centerOf(anchor.box)
  canvas.scrollBy(clientX - anchor.at.clientX, clientY - anchor.at.clientY)
}

// refreshCounts fetches the page again. It discards the response if the viewer has moved on in the meantime.
async function refreshCounts () {
  const requested = identifyPage(document), headers = { 'X-Refresh': userActive ? 'used' : 'idle' }
  userActive = false
  const { page } = await requestPage(location.href, { headers, redirect: 'manual', signal: AbortSignal.timeout(2 * refreshInterval) })
  if (identifyPage(document) !== requested || !mayPatchCounts()) return
  if (!page?.querySelector('.traffic') || identifyPage(page) !== requested) { // signed out, an outage, or another administrator's edit
    $('#counts-outdated').hidden = false
    return
  }
  localizeTimes(page)
  for (const [selector, patch] of [['.canvas > svg', patchDiagramCounts], ['.traffic', patchDOM], ['#losses', patchDOM], ['.outline table', patchDOM]]) {
    if ($(selector) && page.querySelector(selector)) patch($(selector), page.querySelector(selector))
  }
}

if ($('.traffic')) {
  setTimeout(async function repeat () {
    try {
      if (mayPatchCounts()) await refreshCounts()
    } finally {
      setTimeout(repeat, refreshInterval)
    }
  }, refreshInterval)
}
