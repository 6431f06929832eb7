"""The Responses API over WebSocket, and Realtime."""
