
// The diagram is an ordinary scrolling element with links. This script adds zooming and dragging, and loads the side
// panel without leaving the page.
const canvas = $('.canvas')
const zoomStep = 1.25, minZoom = 0.05, maxZoom = 2
const minReadableZoom = 0.7
const dragThreshold = 4 // in pixels; a shorter movement is a click

// The zoom factor is the ratio of the SVG's size to that of its viewBox.
const currentZoom = (svg) => svg.width.baseVal.value / svg.viewBox.baseVal.width
const fittingZoom = ({ viewBox: { baseVal: whole } }) => Math.min(1, (canvas.offsetWidth - 2) / whole.width, (canvas.offsetHeight - 2) / whole.height)
const centerOf = (element) => {
  const { x, y, width, height } = element.getBoundingClientRect()
  return { clientX: x + width / 2, clientY: y + height / 2 }
}

// zoomTo scales the diagram, and keeps the given point of the window over the same part of it.
function zoomTo (zoom, { clientX, clientY } = centerOf(canvas)) {
  const svg = canvas.firstElementChild, before = svg.getBoundingClientRect()
  const scale = Math.min(Math.max(zoom, Math.min(minZoom, fittingZoom(svg))), maxZoom)
  svg.setAttribute('width', svg.viewBox.baseVal.width * scale)
  svg.setAttribute('height', svg.viewBox.baseVal.height * scale)
  const after = svg.getBoundingClientRect(), ratio = after.width / before.width
  canvas.scrollBy(after.x + (clientX - before.x) * ratio - clientX, after.y + (clientY - before.y) * ratio - clientY)
}

// zoomByKey runs the command of a key or a zoom button, and reports whether there is one.
function zoomByKey (key) {
  const svg = canvas.firstElementChild, zoom = currentZoom(svg)
  const target = { '+': zoom * zoomStep, '=': zoom * zoomStep, '-': zoom / zoomStep, 0: fittingZoom(svg), 1: 1 }[key]
  if (target) zoomTo(target)
  return Boolean(target)
}

// showStart shows the whole journey if it is readable that way. Otherwise it scrolls to the selected node, the end of
// a login's path, or the start.
function showStart () {
  const fit = fittingZoom(canvas.firstElementChild)
  zoomTo(fit >= minReadableZoom ? fit : 1)
  const part = $('.node.selected') ?? [...canvas.querySelectorAll('.node.on-path')].at(-1) ?? $('.diagram .start')
  const from = centerOf(canvas), to = centerOf(part)
  canvas.scrollBy(to.clientX - from.clientX, to.clientY - from.clientY)
}

// enableDragging scrolls the diagram with the mouse. Touch screens do that by themselves.
function enableDragging () {
  let last = null
  canvas.addEventListener('dragstart', (event) => event.preventDefault())
  canvas.addEventListener('pointerdown', (event) => {
    last = event.pointerType === 'mouse' && event.button === 0 ? event : null
  })
  canvas.addEventListener('pointermove', (event) => {
    if (!last || event.buttons !== 1) return
    const dx = last.clientX - event.clientX, dy = last.clientY - event.clientY
    if (!canvas.hasPointerCapture(event.pointerId) && Math.hypot(dx, dy) < dragThreshold) return
    canvas.setPointerCapture(event.pointerId) // also keeps the drag from ending in a click on a node
    canvas.classList.add('moving')
    canvas.scrollBy(dx, dy)
    last = event
  })
  canvas.addEventListener('lostpointercapture', () => canvas.classList.remove('moving'))
  addEventListener('pointerup', () => { last = null })
  canvas.classList.add('movable')
}

// selectNode follows a link that changes the selection, but replaces only the side panel. If that fails, for example
// because the session has expired, the browser opens the link.
let latestSelection
async function selectNode (link, movesFocus) {
  const url = latestSelection = link.getAttribute('href')
  const html = await fetch(url).then((response) => response.text()).catch(() => '')
  if (url !== latestSelection) return
  const panel = new DOMParser().parseFromString(html, 'text/html').querySelector('.panel')
  const [address] = url.split('#')
  if (!panel) return location.assign(address)
  const previous = $('.node.selected'), selected = link.closest('.node')
  previous?.classList.remove('selected')
  selected?.classList.add('selected')
  $('.panel').replaceWith(panel)
  history.replaceState(null, '', address)
  if (movesFocus) (selected ? panel : previous?.querySelector('a'))?.focus()
}

if (canvas) {
  $('.zoom').hidden = false
  showStart()
  enableDragging()
  canvas.addEventListener('wheel', (event) => {
    if (!event.ctrlKey && !event.metaKey) return // a pinch on a touchpad also sets ctrlKey
    event.preventDefault()
    zoomTo(currentZoom(canvas.firstElementChild) * 2 ** (-event.deltaY / 300), event)
  }, { passive: false })
  $('.workspace').addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    if (event.key === 'Escape') $('[data-deselect]')?.click()
    if (event.target.closest('.stage') && zoomByKey(event.key)) event.preventDefault()
  })
  $('.workspace').addEventListener('click', (event) => {
    const button = event.target.closest('.zoom button'), link = event.target.closest('a[id^=node-], [data-deselect]')
    if (button) zoomByKey(button.dataset.key)
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    selectNode(link, event.detail === 0) // a click by keyboard has no click count
  })
}
