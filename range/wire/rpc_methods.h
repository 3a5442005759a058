// The numbers of all calls between nodes (runtime/rpc.h), those of node/ included. A number never
// changes and is never used for another call: tests/contract_test.cc freezes them.
#pragma once

#include "runtime/rpc.h"

namespace quorate::range {

struct Method {
  enum Number : runtime::RpcMethod {
    kBatch = 1,             // a batch for a leaseholder
    kSnapshot = 2,          // a chunk of a snapshot
    kJoin = 3,              // a new node asks for its id
    kInit = 4,              // makes a waiting node the first of a cluster
    kLockWaits = 5,         // contended locks, for deadlock detection
    kOpenTransactions = 6,  // which of these transactions are still open
    kDescribe = 7,          // a replica's descriptor
    kDescriptor = 8,        // tells a replica of its removal
    kDamaged = 9,           // reports damaged replicas
    kRangeStatus = 10,      // the state of a store's replicas
    kDrain = 11,            // `quorate node drain`: the leases move away, the node stays
    kCluster = 12,          // which cluster a node belongs to
    kVoter = 13,            // a store without the replica asks a candidate about its range
    kClock = 14,            // a reading of the wall clock, below cluster version 6
    kShrinks = 18,          // which ranges would shrink on a full store
    kLockRows = 20,         // row locks, for monitoring
    kChecksum = 21,         // a replica's checksum
    kFrozen = 30,           // whether a store is ready for a merge
    kVersionPromise = 40,   // a promise to run no older binary
    kAdmin = 41,            // an operator's command
    kEvents = 50,           // a node's events
    kFeed = 51,             // a node's part of the live page
    kPing = 55,             // times a link
    kReplication = 56,      // the acknowledgements of a traced proposal
    kLog = 57,              // a summary of a replica's log
    kStatements = 58,       // the statements of a transaction
    kActivity = 60,         // sessions, statement statistics and row locks
    kSignal = 61,           // a signal to a session
    kCancel = 65,           // a forwarded cancel request
    kCatalog = 66,          // a new version of the catalog
    kClaims = 67,           // which claims on tables a node's transactions stand in the way of
    kSequence = 68,         // values of a sequence, and the state of a node's block of them
    kReport = 70,           // a leaseholder tells the allocator of its ranges
    kOrder = 71,            // the allocator's order to a leaseholder
    kAllocator = 72,        // an operator's request to the allocator
    kMoves = 73,            // the moves that a node has carried out
    kSize = 74,             // the bytes of an index in a store's replicas
    kPositions = 75,        // a witness asks how far the logs of replicas reach
    kClosable = 76,         // up to which time closing pushes no transaction of a node
    kLedChanges = 77,       // the changes in the ranges that a node leads
    kRecoveryStep = 80,     // a step of `quorate cluster recover`
    kHistory = 81,          // a starting store and a peer compare what they have seen of each other
    kHybridClock = 89,      // a reading of the hybrid clock, for a snapshot
    kBackupProbe = 90,      // whether a node sees an object in a folder for backups
    kUndrain = 94,          // `quorate node undrain`: the node takes leases again
    kRestoreTarget = 95,    // whether a node with --restore-from may join this cluster
    kPeerProbe = 96,        // tests a link, and reads the wall clock at its other end
    kDebugFile = 97,        // a node's log, metrics or flags, for `quorate debug zip`
    kClockReport = 105,     // two nodes compare their clocks and exchange their offsets
    kAdmission = 118,       // how a node admits clients
    kReloadAccess = 119,    // a node reads its rules and certificates again
    kPromise = 120,         // a follower asks for the promise that a range is not written
    kReturnPromise = 121,   // the leaseholder takes it back
    kDelegate = 122,        // statements that run in a lent transaction
  };
};

}  // namespace quorate::range
