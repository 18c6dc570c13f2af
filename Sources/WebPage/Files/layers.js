// Lays out a graph in layers, from left to right. Each box is in a later layer than all its dependencies.

export const box = { width: 150, height: 26, down: 8, layer: 74 };

// `entries`: `{after: [indices]}`. Each layer is one column. If layers were wrapped, lines would pass
// behind other boxes, and look like dependencies of those.
export function arrange(entries) {
  const children = childrenOf(entries);
  const layers = layersOf(entries, children);
  order(layers, entries, children);
  const [x, y] = place(layers, entries.length);
  straighten(layers, entries, children, y);
  const least = y.reduce((a, b) => Math.min(a, b), Infinity);
  for (let i = 0; i < y.length; i += 1) y[i] -= least;
  const end = (values) => values.reduce((a, b) => Math.max(a, b), 0);
  return { x, y, children, width: end(x) + box.width, height: end(y) + box.height };
}

function childrenOf(entries) {
  const children = entries.map(() => []);
  entries.forEach((entry, i) => entry.after.forEach((parent) => children[parent].push(i)));
  return children;
}

// Merges the boxes of a layer whose names differ only in numbers. Arrays are never merged.
export function alike(entries) {
  const groups = new Map();
  const place = new Uint32Array(entries.length);
  layersOf(entries, childrenOf(entries)).forEach((layer, depth) => {
    for (const i of layer) {
      const { name, from, tasks, after } = entries[i];
      const key = `${depth} ${tasks > 1 ? i : name.replace(/\d+/g, '#')}`;
      if (!groups.has(key)) {
        groups.set(key, { name, from, tasks, more: [], after: new Set(), place: groups.size });
      }
      const group = groups.get(key);
      if (group.from !== from) {
        group.more.push(from);
        group.name = name.replace(/\d+/g, '#');
      }
      place[i] = group.place;
      for (const parent of after) group.after.add(place[parent]);
    }
  });
  return [...groups.values()].map((group) => ({ ...group, after: [...group.after] }));
}

function layersOf(entries, children) {
  const depth = new Uint32Array(entries.length);
  const waits = Uint32Array.from(entries, (entry) => entry.after.length);
  const ready = [...entries.keys()].filter((i) => !waits[i]);
  const layers = [];
  for (let next = 0; next < ready.length; next += 1) {
    const i = ready[next];
    (layers[depth[i]] ??= []).push(i);
    for (const child of children[i]) {
      depth[child] = Math.max(depth[child], depth[i] + 1);
      if (!(waits[child] -= 1)) ready.push(child);
    }
  }
  return layers;
}

// Sorts each layer to reduce edge crossings (barycenter heuristic, with forward and backward sweeps).
function order(layers, entries, children) {
  const at = new Float64Array(entries.length);
  const note = (layer) => layer.forEach((i, place) => (at[i] = (place + 0.5) / layer.length));
  const sweep = (some, neighbours) => {
    for (const layer of some) {
      const wanted = new Map(layer.map((i) => [i, average(neighbours(i), at) ?? at[i]]));
      layer.sort((a, b) => wanted.get(a) - wanted.get(b));
      note(layer);
    }
  };
  layers.forEach(note);
  for (let turn = 0; turn < 3; turn += 1) {
    sweep(layers.slice(1), (i) => entries[i].after);
    sweep(layers.slice(0, -1).reverse(), (i) => children[i]);
  }
}

function average(some, values) {
  return some.length ? some.reduce((sum, i) => sum + values[i], 0) / some.length : null;
}

function place(layers, count) {
  const [x, y] = [new Float64Array(count), new Float64Array(count)];
  layers.forEach((layer, depth) =>
    layer.forEach((i, row) => {
      x[i] = depth * (box.width + box.layer);
      y[i] = (row - layer.length / 2) * (box.height + box.down);
    }),
  );
  return [x, y];
}

// Moves each box towards the mean position of its neighbours, without overlapping other boxes of its layer.
function straighten(layers, entries, children, y) {
  const step = box.height + box.down;
  const middleOf = ({ sum, count }) => sum / count;
  const pull = (layer, neighbours) => {
    const groups = [];
    layer.forEach((i, place) => {
      const wanted = average(neighbours(i), y) ?? y[i];
      groups.push({ sum: wanted - place * step, count: 1 });
      // Boxes that would overlap move as a group, to the mean of their targets (pool adjacent violators).
      while (groups.length > 1 && middleOf(groups.at(-2)) > middleOf(groups.at(-1))) {
        const last = groups.pop();
        groups.at(-1).sum += last.sum;
        groups.at(-1).count += last.count;
      }
    });
    let place = 0;
    for (const group of groups) {
      for (const end = place + group.count; place < end; place += 1) {
        y[layer[place]] = middleOf(group) + place * step;
      }
    }
  };
  for (const layer of layers.slice(1)) pull(layer, (i) => entries[i].after);
  for (const layer of layers.slice(0, -1).reverse()) pull(layer, (i) => children[i]);
  for (const layer of layers.slice(1)) pull(layer, (i) => entries[i].after);
}
