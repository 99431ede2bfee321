// pool_writer.js URI FIRST_ROW
//
// An application that inserts rows through node-postgres and its pool.
// t/814_runbooks_clients.pl describes what such a program does and prints.
"use strict";

const pg = require("pg");
const { setTimeout } = require("node:timers/promises");

const WORKERS = 4;
const ROWS_PER_WORKER = 1_000_000;
const PAUSE_MS = 100;

const [uri, firstRow] = process.argv.slice(2);

const pool = new pg.Pool({ connectionString: uri });
pool.on("error", (error) => console.error(error.message));

/**
 * @param {number} row
 * @returns {Promise<never>}
 */
async function work(row) {
  for (; ; row++) {
    try {
      await pool.query("INSERT INTO written VALUES ($1)", [row]);
      console.log(`${row} ${(Date.now() / 1000).toFixed(3)}`);
    } catch (error) {
      console.error(`${row} ${(Date.now() / 1000).toFixed(3)} ${error}`);
    }
    await setTimeout(PAUSE_MS);
  }
}

for (let i = 0; i < WORKERS; i++) {
  void work(Number(firstRow) + i * ROWS_PER_WORKER);
}
