// This script adds a map of the whole diagram, which is shown while only a part of it is in view, and a button that
// hides the side panel.

const mapHeight = 72 // in pixels

// drawMap sketches the nodes and connections of the diagram.
function drawMap (map) {
  const svg = canvas.firstElementChild, { width, height } = svg.viewBox.baseVal, toDiagram = svg.getScreenCTM().inverse()
  const create = (name, attributes) => {
    const element = document.createElementNS(svg.namespaceURI, name)
    for (const [attribute, value] of Object.entries(attributes)) element.setAttribute(attribute, value)
    return element
  }
  const sketch = (part) => {
    const { a, b, c, d, e, f } = toDiagram.multiply(part.getScreenCTM()), copy = part.cloneNode()
    copy.setAttribute('transform', `matrix(${[a, b, c, d, e, f]})`)
    copy.setAttribute('class', part.matches('.line') ? 'path' : part.closest('.selected') ? 'current' : 'place')
    return copy
  }
  map.setAttribute('viewBox', `0 0 ${width} ${height}`)
  map.setAttribute('width', width * mapHeight / height)
  map.setAttribute('height', mapHeight)
  map.replaceChildren(...[...svg.querySelectorAll('.line, .box')].map(sketch), create('rect', { class: 'view' }))
}

// markView marks the part of the diagram that is in view.
function markView (map) {
  const svg = canvas.firstElementChild, whole = svg.getBoundingClientRect(), view = canvas.getBoundingClientRect(), zoom = currentZoom(svg)
  map.toggleAttribute('hidden', whole.width <= view.width + 1 && whole.height <= view.height + 1)
  const x = Math.max(view.x - whole.x, 0), y = Math.max(view.y - whole.y, 0)
  const box = { x, y, width: Math.min(view.right, whole.right) - whole.x - x, height: Math.min(view.bottom, whole.bottom) - whole.y - y }
  for (const [name, value] of Object.entries(box)) map.lastElementChild.setAttribute(name, Math.max(value, 0) / zoom)
}

// enableMap moves the view to the point of the map that is pressed. The keyboard has the arrow keys and the search instead.
function enableMap (map) {
  const moveView = (event) => {
    const svg = canvas.firstElementChild, whole = svg.getBoundingClientRect(), middle = centerOf(canvas)
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(map.getScreenCTM().inverse())
    canvas.scrollBy(whole.x + x * currentZoom(svg) - middle.clientX, whole.y + y * currentZoom(svg) - middle.clientY)
  }
  map.addEventListener('pointerdown', (event) => {
    map.setPointerCapture(event.pointerId)
    moveView(event)
  })
  map.addEventListener('pointermove', (event) => { if (map.hasPointerCapture(event.pointerId)) moveView(event) })
  const redraw = () => {
    drawMap(map)
    markView(map)
  }
  redraw()
  new MutationObserver(redraw).observe(canvas, { childList: true, subtree: true, attributeFilter: ['viewBox'] })
  new MutationObserver(() => markView(map)).observe(canvas, { subtree: true, attributeFilter: ['width'] })
  new ResizeObserver(() => markView(map)).observe(canvas)
  canvas.addEventListener('scroll', () => markView(map))
}

// enablePanelToggle lets the diagram take the whole width. The panel comes back when it has something new to show.
function enablePanelToggle (button) {
  const show = (isShown) => {
    $('.workspace').classList.toggle('without-panel', !isShown)
    button.textContent = isShown ? 'Hide panel' : 'Show panel'
  }
  button.hidden = false
  button.addEventListener('click', () => show($('.workspace').matches('.without-panel')))
  addEventListener('diagramchange', () => { if ($('.node.selected, .catalog, .panel [role=alert]')) show(true) })
}

if (canvas) enableMap($('.map'))
if ($('#panel-toggle')) enablePanelToggle($('#panel-toggle'))
