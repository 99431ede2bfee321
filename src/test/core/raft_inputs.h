/*-------------------------------------------------------------------------
 *
 * raft_inputs.h
 *		raft_step() with an input of each type, on one line, for tests.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_INPUTS_H
#define RAFT_INPUTS_H

#include "raft/raft.h"

static inline RaftResult
raft_receive(RaftNode *node, const RaftMessage *message, uint64_t now_ns,
			 uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_MESSAGE, now_ns, draw, {.message = *message}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_tick(RaftNode *node, uint64_t now_ns, uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_TICK, now_ns, draw, {.storage_ns = 0}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_persisted(RaftNode *node, uint64_t now_ns, uint64_t storage_ns,
			   uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_PERSISTED, now_ns, draw,
	{.storage_ns = storage_ns}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_persist_failed(RaftNode *node, uint64_t now_ns, uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_PERSIST_FAILED, now_ns, draw,
	{.storage_ns = 0}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_step_down(RaftNode *node, RaftReason reason, uint64_t now_ns,
			   uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_STEP_DOWN, now_ns, draw, {.reason = reason}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_transfer(RaftNode *node, int32_t successor, uint64_t now_ns,
			  uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_TRANSFER, now_ns, draw,
	{.successor = successor}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_forget_state(RaftNode *node, uint64_t now_ns, uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_FORGET_STATE, now_ns, draw,
	{.storage_ns = 0}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_reconfigure(RaftNode *node, const RaftTimings *timings, uint64_t now_ns,
				 uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_RECONFIGURE, now_ns, draw,
	{.timings = *timings}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_tell_data(RaftNode *node, const RaftData *data, uint64_t now_ns,
			   uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_DATA, now_ns, draw, {.data = *data}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_promote(RaftNode *node, const RaftData *data, uint64_t now_ns,
			 uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_PROMOTE, now_ns, draw, {.data = *data}};

	return raft_step(node, &input);
}

static inline RaftResult
raft_mark_data(RaftNode *node, uint64_t now_ns, uint64_t draw)
{
	RaftInput	input = {RAFT_INPUT_MARK_DATA, now_ns, draw, {.storage_ns = 0}};

	return raft_step(node, &input);
}

#endif							/* RAFT_INPUTS_H */
