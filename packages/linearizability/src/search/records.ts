/** Lists and hash sets of fixed-size records, packed into one Int32Array to avoid allocations. */

/** A list of records. The last word of each record is a payload that comparisons ignore. */
export class RecordList {
  readonly words: number;
  data: Int32Array;
  count = 0;

  constructor(words: number) {
    this.words = words;
    this.data = new Int32Array(words * 64);
  }

  push(source: Int32Array, start: number): void {
    const end = this.count * this.words;
    if (end + this.words > this.data.length) {
      const bigger = new Int32Array(this.data.length * 2);
      bigger.set(this.data);
      this.data = bigger;
    }
    for (let word = 0; word < this.words; word += 1) {
      this.data[end + word] = source[start + word]!;
    }
    this.count += 1;
  }
}

const TABLE_MIN = 256;

export class RecordSet {
  readonly records: RecordList;
  #table = new Int32Array(TABLE_MIN).fill(-1);

  constructor(words: number) {
    this.records = new RecordList(words);
  }

  clear(): void {
    if (this.records.count === 0) return;
    // Replace a large hash table instead of clearing it, because the next set of records is usually
    // small.
    if (this.#table.length > TABLE_MIN * 16) this.#table = new Int32Array(TABLE_MIN);
    this.#table.fill(-1);
    this.records.count = 0;
  }

  /** Adds a record. Returns false if an equal record was already present. */
  add(record: Int32Array): boolean {
    const { count } = this.records;
    return this.intern(record) === count;
  }

  /** Returns the index of a record, adding the record first if it is new. */
  intern(record: Int32Array): number {
    const { words, data } = this.records;
    const mask = this.#table.length - 1;
    let bucket = hashWords(record, 0, words - 1) & mask;
    for (; this.#table[bucket] !== -1; bucket = (bucket + 1) & mask) {
      const entry = this.#table[bucket]!;
      if (isSame(data, entry * words, record, words - 1)) return entry;
    }
    const added = this.records.count;
    this.#table[bucket] = added;
    this.records.push(record, 0);
    if (this.records.count * 2 > this.#table.length) this.#grow();
    return added;
  }

  #grow(): void {
    const { words, data, count } = this.records;
    this.#table = new Int32Array(this.#table.length * 2).fill(-1);
    const mask = this.#table.length - 1;
    for (let entry = 0; entry < count; entry += 1) {
      let bucket = hashWords(data, entry * words, words - 1) & mask;
      while (this.#table[bucket] !== -1) bucket = (bucket + 1) & mask;
      this.#table[bucket] = entry;
    }
  }
}

/** Returns the hash of `length` words starting at `start`. */
export function hashWords(data: Int32Array, start: number, length: number): number {
  let hash = 0;
  for (let at = start; at < start + length; at += 1) {
    hash = Math.imul(hash ^ data[at]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash, 0x85ebca6b);
  return hash ^ (hash >>> 13);
}

function isSame(data: Int32Array, start: number, record: Int32Array, length: number): boolean {
  for (let word = 0; word < length; word += 1) {
    if (data[start + word] !== record[word]) return false;
  }
  return true;
}

export function bitCount(bits: number): number {
  const pairs = bits - ((bits >>> 1) & 0x55555555);
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
