AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  Aurora on ECS Fargate behind an Application Load Balancer, with its state in an S3 bucket. See docs/guides/ecs.md.
  This template is checked with cfn-lint, but has not run on AWS.

Parameters:
  Image:
    Type: String
    Description: The image of deploy/images/Containerfile, in ECR or a public registry.
    MinLength: 1
  Architecture:
    Type: String
    Description: That of the image.
    AllowedValues: [X86_64, ARM64]
    Default: X86_64
  Tasks:
    Type: Number
    Description: The number of nodes.
    MinValue: 0
    Default: 3
  Vpc:
    Type: AWS::EC2::VPC::Id
  TaskSubnets:
    Type: List<AWS::EC2::Subnet::Id>
    Description: Private subnets in different zones, with a route to a NAT gateway.
  LoadBalancerSubnets:
    Type: List<AWS::EC2::Subnet::Id>
    Description: One subnet in each zone of the tasks, and at least two.
  Scheme:
    Type: String
    AllowedValues: [internal, internet-facing]
    Default: internal
  ClientCidr:
    Type: String
    Description: The IPv4 range that may reach the load balancer.
    AllowedPattern: '^([0-9]{1,3}\.){3}[0-9]{1,3}/[0-9]{1,2}$'
  TrustedProxies:
    Type: String
    Description: The ranges of LoadBalancerSubnets, separated by commas, so that Aurora sees the addresses of clients.
    Default: ""
  CertificateArn:
    Type: String
    Description: The load balancer's certificate in ACM.
    AllowedPattern: '^arn:[a-z-]+:acm:.+$'
  EncryptionKeyArn:
    Type: String
    Description: The full ARN of a secret with the base64 of 32 random bytes. The bucket cannot be decrypted without it.
    AllowedPattern: '^arn:[a-z-]+:secretsmanager:.+$'
  PreviousEncryptionKeyArn:
    Type: String
    Description: The full ARN of a secret with the second key during a rotation.
    AllowedPattern: '^(arn:[a-z-]+:secretsmanager:.+)?$'
    Default: ""
  ProviderKeyArn:
    Type: String
    Description: The full ARN of a secret with a provider's API key.
    AllowedPattern: '^(arn:[a-z-]+:secretsmanager:.+)?$'
    Default: ""
  ProviderKeyVariable:
    Type: String
    Description: The variable that gets that key.
    AllowedPattern: '^[A-Z0-9_]+_API_KEY$'
    Default: OPENAI_API_KEY
  ExistingBucket:
    Type: String
    Description: The name of a bucket in this region, such as that of a deleted stack. If empty, the stack creates one.
    AllowedPattern: '^([a-z0-9.-]{3,63})?$'
    Default: ""
  RestoreCode:
    Type: String
    Description: Confirms a restore with the code that /readyz prints.
    Default: ""
  Bedrock:
    Type: String
    Description: Lets the tasks call the models of Amazon Bedrock with their role.
    AllowedValues: [allow, deny]
    Default: deny

Conditions:
  CallsBedrock: !Equals [!Ref Bedrock, allow]
  CreatesBucket: !Equals [!Ref ExistingBucket, ""]
  HasPreviousKey: !Not [!Equals [!Ref PreviousEncryptionKeyArn, ""]]
  HasProviderKey: !Not [!Equals [!Ref ProviderKeyArn, ""]]

Resources:
  Bucket:
    Type: AWS::S3::Bucket
    Condition: CreatesBucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      OwnershipControls:
        Rules: [{ObjectOwnership: BucketOwnerEnforced}]
      BucketEncryption:
        ServerSideEncryptionConfiguration: [{ServerSideEncryptionByDefault: {SSEAlgorithm: AES256}}]
      # A deleted object can be recovered for a day. Versions expire early, because `head` is rewritten every 5 s.
      VersioningConfiguration: {Status: Enabled}
      LifecycleConfiguration:
        Rules:
          - Status: Enabled
            NoncurrentVersionExpiration: {NoncurrentDays: 1}
            ExpiredObjectDeleteMarker: true

  BucketPolicy:
    Type: AWS::S3::BucketPolicy
    Condition: CreatesBucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Bucket: !Ref Bucket
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Sid: RequireTls
            Effect: Deny
            Principal: "*"
            Action: s3:*
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition: {Bool: {aws:SecureTransport: "false"}}

  MasterKey:
    Type: AWS::SecretsManager::Secret
    # Nothing in the bucket depends on it, so a new stack can have another.
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      Description: Aurora's admin token (AURORA_MASTER_KEY).
      GenerateSecretString: {PasswordLength: 64, ExcludePunctuation: true}

  Logs:
    Type: AWS::Logs::LogGroup
    # The log explains why a first deployment was rolled back.
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      RetentionInDays: 30

  # What Aurora itself may do.
  TaskRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: ecs-tasks.amazonaws.com}
            Action: sts:AssumeRole
            Condition:
              StringEquals: {aws:SourceAccount: !Ref AWS::AccountId}
              ArnLike: {aws:SourceArn: !Sub "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:*"}
      Policies:
        - PolicyName: aurora
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Objects
                Effect: Allow
                Action: [s3:GetObject, s3:PutObject, s3:DeleteObject]
                Resource: !Sub
                  - arn:${AWS::Partition}:s3:::${Name}/aurora/*
                  - Name: !If [CreatesBucket, !Ref Bucket, !Ref ExistingBucket]
              # With an s3:prefix condition, reading a missing object would return 403 instead of 404.
              - Sid: List
                Effect: Allow
                Action: [s3:ListBucket]
                Resource: !Sub
                  - arn:${AWS::Partition}:s3:::${Name}
                  - Name: !If [CreatesBucket, !Ref Bucket, !Ref ExistingBucket]
              # For ECS Exec. These actions cannot be limited to a resource.
              - Sid: Exec
                Effect: Allow
                Action:
                  - ssmmessages:CreateControlChannel
                  - ssmmessages:CreateDataChannel
                  - ssmmessages:OpenControlChannel
                  - ssmmessages:OpenDataChannel
                Resource: "*"

  BedrockAccess:
    Type: AWS::IAM::RolePolicy
    Condition: CallsBedrock
    Properties:
      RoleName: !Ref TaskRole
      PolicyName: bedrock
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          # An inference profile needs its models in every region that it may use.
          - Effect: Allow
            Action: [bedrock:InvokeModel, bedrock:InvokeModelWithResponseStream]
            Resource:
              - !Sub arn:${AWS::Partition}:bedrock:*::foundation-model/*
              - !Sub arn:${AWS::Partition}:bedrock:*:${AWS::AccountId}:inference-profile/*
              - !Sub arn:${AWS::Partition}:bedrock:*:${AWS::AccountId}:application-inference-profile/*

  # What ECS may do to start a task: pull the image, read the secrets and write the log.
  ExecutionRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: ecs-tasks.amazonaws.com}
            Action: sts:AssumeRole
      ManagedPolicyArns:
        - !Sub arn:${AWS::Partition}:iam::aws:policy/service-role/AmazonECSTaskExecutionRolePolicy
      Policies:
        - PolicyName: secrets
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: [secretsmanager:GetSecretValue]
                Resource:
                  - !Ref EncryptionKeyArn
                  - !Ref MasterKey
                  - !If [HasPreviousKey, !Ref PreviousEncryptionKeyArn, !Ref AWS::NoValue]
                  - !If [HasProviderKey, !Ref ProviderKeyArn, !Ref AWS::NoValue]

  LoadBalancerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Aurora load balancer
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: !Ref ClientCidr}

  LoadBalancerToTasks:
    Type: AWS::EC2::SecurityGroupEgress
    Properties:
      GroupId: !Ref LoadBalancerGroup
      DestinationSecurityGroupId: !Ref TaskGroup
      IpProtocol: tcp
      FromPort: 8080
      ToPort: 8080

  TaskGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Aurora tasks
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 8080, ToPort: 8080, SourceSecurityGroupId: !Ref LoadBalancerGroup}
      SecurityGroupEgress:
        - {IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: 0.0.0.0/0, Description: Providers and AWS services}

  # Between tasks: gossip on 7946, replication on 7947 and forwarded requests on 7950.
  GossipIn:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref TaskGroup
      SourceSecurityGroupId: !Ref TaskGroup
      IpProtocol: udp
      FromPort: 7946
      ToPort: 7946

  GossipOut:
    Type: AWS::EC2::SecurityGroupEgress
    Properties:
      GroupId: !Ref TaskGroup
      DestinationSecurityGroupId: !Ref TaskGroup
      IpProtocol: udp
      FromPort: 7946
      ToPort: 7946

  SyncIn:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref TaskGroup
      SourceSecurityGroupId: !Ref TaskGroup
      IpProtocol: tcp
      FromPort: 7946
      ToPort: 7947

  SyncOut:
    Type: AWS::EC2::SecurityGroupEgress
    Properties:
      GroupId: !Ref TaskGroup
      DestinationSecurityGroupId: !Ref TaskGroup
      IpProtocol: tcp
      FromPort: 7946
      ToPort: 7947

  PeerIn:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref TaskGroup
      SourceSecurityGroupId: !Ref TaskGroup
      IpProtocol: tcp
      FromPort: 7950
      ToPort: 7950

  PeerOut:
    Type: AWS::EC2::SecurityGroupEgress
    Properties:
      GroupId: !Ref TaskGroup
      DestinationSecurityGroupId: !Ref TaskGroup
      IpProtocol: tcp
      FromPort: 7950
      ToPort: 7950

  LoadBalancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Properties:
      Type: application
      Scheme: !Ref Scheme
      Subnets: !Ref LoadBalancerSubnets
      SecurityGroups: [!Ref LoadBalancerGroup]
      LoadBalancerAttributes:
        # A response that is not streamed can be silent for Aurora's timeouts.total, 1800 s. The maximum is 4000.
        - {Key: idle_timeout.timeout_seconds, Value: "1860"}

  Targets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      TargetType: ip
      Protocol: HTTP
      Port: 8080
      HealthCheckPath: /readyz
      HealthCheckIntervalSeconds: 10
      HealthCheckTimeoutSeconds: 5
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 3
      TargetGroupAttributes:
        # ECS waits for this before it sends SIGTERM, so a call of ten minutes finishes despite the short stop timeout.
        - {Key: deregistration_delay.timeout_seconds, Value: "660"}

  Listener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref LoadBalancer
      Protocol: HTTPS
      Port: 443
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{CertificateArn: !Ref CertificateArn}]
      DefaultActions: [{Type: forward, TargetGroupArn: !Ref Targets}]

  Cluster:
    Type: AWS::ECS::Cluster
    Properties:
      ClusterName: !Ref AWS::StackName
      Configuration:
        # The output of `aurora-ctl keys create` must not reach a log.
        ExecuteCommandConfiguration: {Logging: NONE}

  Task:
    Type: AWS::ECS::TaskDefinition
    Properties:
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      RuntimePlatform: {OperatingSystemFamily: LINUX, CpuArchitecture: !Ref Architecture}
      Cpu: "1024"
      Memory: "2048"
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        # The root file system is writable: ECS Exec needs that, and a bind mount would belong to root. No capability
        # is dropped, because ECS Exec runs aurora-ctl as root, and the admin socket belongs to the user below.
        - Name: aurora
          Image: !Ref Image
          Command: [/usr/local/bin/aurora, run]
          User: "65532:65532"
          # A container cannot see the task's limit, and Aurora takes the memory for bodies from the one that it sees.
          Memory: 2048
          PortMappings: [{ContainerPort: 8080}]
          # This is the maximum of Fargate.
          StopTimeout: 120
          HealthCheck:
            Command: [CMD, /usr/local/bin/aurora, ready]
            Interval: 10
            Timeout: 5
            Retries: 3
            StartPeriod: 300
          Environment:
            - Name: AURORA_STORAGE_BUCKET_URL
              Value: !Sub
                - s3://${Name}/aurora
                - Name: !If [CreatesBucket, !Ref Bucket, !Ref ExistingBucket]
            - {Name: AURORA_STORAGE_BUCKET_RESTORE, Value: !Ref RestoreCode}
            - {Name: AWS_REGION, Value: !Ref AWS::Region}
            - {Name: AURORA_STORAGE_BACKUP_INTERVAL, Value: 24h}
            # The same as StopTimeout, so that the drain leaves time for the last write to the bucket.
            - {Name: AURORA_SERVER_STOP_TIMEOUT, Value: 120s}
            # Above the load balancer's, which otherwise can send a request on a closing connection and return 502.
            - {Name: AURORA_SERVER_LIMITS_IDLE_TIMEOUT, Value: 1920s}
            - {Name: AURORA_SERVER_TRUSTED_PROXIES, Value: !Ref TrustedProxies}
            # The value of a first key would exist only on the disk of one task.
            - {Name: AURORA_ADMIN_CREATE_FIRST_KEY, Value: "false"}
            - {Name: AURORA_LOG_FORMAT, Value: json}
            - {Name: AURORA_LOG_LEVEL, Value: info}
            # These two let aurora-ctl find the admin socket as another user.
            - {Name: AURORA_STORAGE_STATE_DIR, Value: /var/lib/aurora}
            - {Name: AURORA_CTL_ADDR, Value: "unix:///var/lib/aurora/run/admin/control.sock"}
          Secrets:
            - {Name: AURORA_ENCRYPTION_KEY, ValueFrom: !Ref EncryptionKeyArn}
            - {Name: AURORA_MASTER_KEY, ValueFrom: !Ref MasterKey}
            - !If
              - HasPreviousKey
              - {Name: AURORA_ENCRYPTION_KEY_PREVIOUS, ValueFrom: !Ref PreviousEncryptionKeyArn}
              - !Ref AWS::NoValue
            - !If
              - HasProviderKey
              - {Name: !Ref ProviderKeyVariable, ValueFrom: !Ref ProviderKeyArn}
              - !Ref AWS::NoValue
          LogConfiguration:
            LogDriver: awslogs
            Options:
              awslogs-group: !Ref Logs
              awslogs-region: !Ref AWS::Region
              awslogs-stream-prefix: aurora
              mode: non-blocking

  Service:
    Type: AWS::ECS::Service
    DependsOn: [Listener, LoadBalancerToTasks, GossipIn, GossipOut, SyncIn, SyncOut, PeerIn, PeerOut]
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref Task
      LaunchType: FARGATE
      PlatformVersion: 1.4.0
      DesiredCount: !Ref Tasks
      AvailabilityZoneRebalancing: ENABLED
      EnableExecuteCommand: true
      # An empty task is unready until it has joined or restored the cluster.
      HealthCheckGracePeriodSeconds: 300
      DeploymentConfiguration:
        # New tasks join and are ready before old ones stop.
        MinimumHealthyPercent: 100
        MaximumPercent: 200
        DeploymentCircuitBreaker: {Enable: true, Rollback: true}
      NetworkConfiguration:
        AwsvpcConfiguration:
          Subnets: !Ref TaskSubnets
          SecurityGroups: [!Ref TaskGroup]
          AssignPublicIp: DISABLED
      LoadBalancers:
        - {ContainerName: aurora, ContainerPort: 8080, TargetGroupArn: !Ref Targets}

Outputs:
  LoadBalancerName:
    Description: Point the name in your certificate at this one.
    Value: !GetAtt LoadBalancer.DNSName
  BucketName:
    Value: !If [CreatesBucket, !Ref Bucket, !Ref ExistingBucket]
  MasterKeyArn:
    Description: The secret with the admin token.
    Value: !Ref MasterKey
  LogGroup:
    Value: !Ref Logs
