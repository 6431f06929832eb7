# Three hubs, and leaves under the autoscaler.
leaves: {enabled: true}
autoscaling: {enabled: true, minReplicas: 2, maxReplicas: 200}
