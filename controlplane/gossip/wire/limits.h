// Every bound of the wire codec. Source: hashicorp/memberlist where it has a limit; the others are ours. Units: bytes
// and counts. Always: whatever lengths its headers claim, no input makes the codec hold more than these.
#pragma once

#include <cstddef>

namespace aurora::gossipwire {

// Messages.
inline constexpr size_t kMaxName = 255;
inline constexpr size_t kMaxMeta = 512;
inline constexpr size_t kMaxErrorText = 1024;  // longer texts of a peer are cut
inline constexpr size_t kMaxMapBytes = 65536;  // one msgpack map, as large as a datagram
inline constexpr size_t kMaxMapItems = 256;    // values in one map, including nested ones

// Datagrams.
inline constexpr size_t kDatagramBudget = 1400;          // largest datagram that we send, with all layers
inline constexpr size_t kMaxDatagram = 65536;            // largest datagram that we read
inline constexpr size_t kMaxDatagramInflated = 1 << 20;  // total decompressed size of one datagram
inline constexpr size_t kMaxLayers = 4;                  // depth of nested compounds and compressions
inline constexpr size_t kMaxDatagramMessages = 2048;     // messages used from one datagram
inline constexpr size_t kMaxCompoundParts = 255;
inline constexpr size_t kMaxCompoundPart = 65535;

// Layers.
inline constexpr size_t kMaxLabel = 255;
inline constexpr size_t kLabelOverhead = 2;
inline constexpr size_t kCrcOverhead = 5;
inline constexpr size_t kCompoundHeader = 2;
inline constexpr size_t kCompoundPartOverhead = 2;
inline constexpr size_t kEncryptionV1Overhead = 29;  // version, nonce, tag
inline constexpr size_t kEncryptionV0Overhead = 45;  // plus 1 to 16 bytes of padding
inline constexpr size_t kMaxKeys = 16;

// Streams.
inline constexpr size_t kMaxStreamSealed = 20u << 20;    // an encrypted body; also user state and user messages
inline constexpr size_t kMaxStreamInflated = 40u << 20;  // a body in clear text, compressed or not
inline constexpr size_t kMaxStreamNodes = 1u << 20;
inline constexpr size_t kMaxNodeRecordBytes = 4096;        // the map of one node
inline constexpr size_t kMaxNodeRecordMemory = 64u << 20;  // all records of one stream, as held in memory

}  // namespace aurora::gossipwire
